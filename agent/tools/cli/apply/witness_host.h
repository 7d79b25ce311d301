// The third machine, as root reaches it through ssh.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/witness/witness_disk.h"

namespace hapair::cli {

inline constexpr const char* kWitnessViaHelp = "runs a command on the witness (default: ssh root@HOST)";

// A disk with a new name on `host`. It refuses an address that the pair itself has.
std::expected<WitnessDisk, std::string> new_witness_disk(const std::string& host, const std::vector<NodeSurvey>& nodes,
                                                         const std::vector<std::string>& service_addresses);

class WitnessHost {
 public:
  // `via` may be empty.
  WitnessHost(std::string host, const std::string& via);

  // Changes nothing, and so also tests the login.
  [[nodiscard]] std::expected<bool, std::string> has(const ccm::Key& storage_key, const WitnessDisk& disk) const;
  // Installs what the machine lacks, creates the disk if it is missing, and offers it at every boot.
  [[nodiscard]] std::expected<void, std::string> offer(const ccm::Key& storage_key, const WitnessDisk& disk) const;
  // Deletes the pair's other disks.
  [[nodiscard]] std::expected<void, std::string> keep_only(const ccm::Key& storage_key,
                                                           const std::vector<WitnessDisk>& disks) const;

 private:
  [[nodiscard]] std::expected<std::string, std::string> run(const char* interpreter, std::string script) const;

  std::string host_;
  std::vector<std::string> words_;
};

}  // namespace hapair::cli
