// The cmap keys that publish this node's state for monitoring:
//   hapair.pair, hapair.node, hapair.partner, hapair.node_state, hapair.partner_seen   strings
//   hapair.pool.NAME.state, hapair.pool.NAME.owner                                     strings
//   hapair.pool.NAME.epoch                                                             u64
// A key stays until it is removed or Corosync exits.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "agent/proof/corosync/fleet_message.h"

namespace hapair::agent {

inline constexpr const char* kMonitorPrefix = "hapair.";

using MonitorValue = std::variant<std::string, std::uint64_t>;
using MonitorKeys = std::map<std::string, MonitorValue>;

// An unknown owner is published as "unknown".
MonitorKeys monitor_keys(const FleetReport& report);

}  // namespace hapair::agent
