// Uses hapair-reserve to check whether this node can reserve the configured disks.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::cli {

struct ReservationCheck {
  bool asked = false;     // false: no reservation is configured, or the user is not root
  std::size_t disks = 0;  // disks listed in "devices"
  std::size_t pools = 0;  // pools whose reserved disks are found automatically
  std::vector<std::string> warnings;
  std::vector<std::string> problems;  // each names its disk
};
// Changes nothing on any disk. The configured timeouts limit the wait for a hung disk.
ReservationCheck inspect_reservations(const agent::AgentConfig& config);

}  // namespace hapair::cli
