// Notices when the configuration file or the key file no longer matches what is active.
#pragma once

#include <cstdint>
#include <string>

#include "agent/config/exposure.h"

namespace hapair::agent {

class FileWatch {
 public:
  // `key_fingerprint` identifies the storage key in use.
  explicit FileWatch(std::string key_fingerprint) : key_fingerprint_(std::move(key_fingerprint)) {}

  // Reads the files only if they or `active` have changed.
  void look(const AgentConfig& active);
  // Bits of NodeFaults::node.
  [[nodiscard]] std::uint16_t faults() const { return faults_; }
  [[nodiscard]] const std::string& problem() const { return problem_; }
  // The key file is valid, but is not the one in use. problem() is then its name.
  [[nodiscard]] bool key_replaced() const { return key_replaced_; }
  // The file has a change that a reload cannot apply.
  [[nodiscard]] bool needs_restart() const { return needs_restart_; }
  [[nodiscard]] const std::vector<Exposure>& exposures() const { return exposures_; }

 private:
  std::string key_fingerprint_;
  std::string signature_;
  std::shared_ptr<const nlohmann::json> compared_with_;
  std::uint16_t faults_ = 0;
  std::string problem_;
  bool key_replaced_ = false;
  bool needs_restart_ = false;
  std::vector<Exposure> exposures_;
};

}  // namespace hapair::agent
