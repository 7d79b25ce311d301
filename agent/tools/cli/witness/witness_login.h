// Logs this node in to its witness with open-iscsi, now and at every boot.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "agent/tools/cli/witness/witness_disk.h"

namespace hapair::cli {

// The devices of the witnesses that this node has never logged in to. Without `also_absent`, one that is off does not
// count.
std::vector<std::string> pending_witness_logins(const ccm::PairConfig& pair, bool also_absent = false);
// Those that this node still logs in to, although `pair` does not use them.
std::vector<WitnessDisk> former_witnesses(const ccm::PairConfig& pair);
// Returns when the kernel has the disk.
std::expected<void, std::string> log_in_to_witness(const ccm::PairConfig& pair, const WitnessDisk& disk,
                                                   const WitnessSecrets& secrets);
// Call this only once the daemons run with `pair`.
std::expected<void, std::string> log_out_of_former_witnesses(const ccm::PairConfig& pair);

}  // namespace hapair::cli
