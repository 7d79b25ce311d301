// Orders hapair-pools.target, and so hapaird, after the pools' systemd units. At a shutdown, systemd then lets hapaird
// stop them. Ordering the target instead of hapaird itself keeps a restart of hapaird from waiting for a unit's job.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "agent/config/policy_config.h"

namespace hapair::agent {

// Writes or removes the drop-in. Returns true if it changed, so that systemd must reload its units.
std::expected<bool, std::string> write_unit_order(const std::vector<PoolConfig>& pools,
                                                  const std::string& unit_folder = "/run/systemd/system");

}  // namespace hapair::agent
