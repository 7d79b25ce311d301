// Counts the starts of each resource that hapaird has not survived in this boot. Without that, each new hapaird would
// repeat such a start, and the pool would never be offered to the partner.
#pragma once

#include <optional>
#include <string>

#include "agent/core/model/engine_events.h"

namespace hapair::agent {

class InterruptedStarts {
 public:
  explicit InterruptedStarts(const std::string& run_dir) : folder_(run_dir + "/starting") {}

  // `name` identifies the resource, and has no slash. Returns a failure if it must not be started this time.
  [[nodiscard]] std::optional<ActionResult> begin(const std::string& name) const;
  void end(const std::string& name) const;

 private:
  std::string folder_;
};

}  // namespace hapair::agent
