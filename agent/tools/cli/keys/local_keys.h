// This node's key file, and the ccmd that uses it.
#pragma once

#include <expected>
#include <string>

#include "agent/tools/cli/keys/rotation_step.h"
#include "agent/tools/client/contact.h"
#include "agent/tools/render/json.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {

class LocalKeys {
 public:
  static std::expected<LocalKeys, Failure> open(const Common& common);

  [[nodiscard]] const ccm::PairConfig& pair() const { return pair_; }
  [[nodiscard]] const ccm::PairKeys& keys() const { return keys_; }
  // The output of "hapair key status --json". It contains fingerprints, but no keys.
  [[nodiscard]] Json describe() const;
  // Writes the key file and makes ccmd reload it. Changes nothing if ccmd is down or too old to reload keys.
  [[nodiscard]] std::expected<void, Failure> take(RotationStep step, const ccm::Key& next);

 private:
  LocalKeys(Common common, ccm::PairConfig pair, ccm::PairKeys keys);
  [[nodiscard]] std::expected<void, Failure> reload_ccmd() const;

  Common common_;
  ccm::PairConfig pair_;
  ccm::PairKeys keys_;
};

}  // namespace hapair::cli
