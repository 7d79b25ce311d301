// Uses hapair-reserve to check whether this node can reserve the configured disks.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::cli {

struct ReservationCheck {
  bool asked = false;     // false: nothing is reserved, or only root may ask
  std::size_t disks = 0;  // how many are listed
  std::size_t pools = 0;  // how many have a reservation that follows their storage
  std::vector<std::string> warnings;
  std::vector<std::string> problems;  // each names its disk
};
// Changes nothing on any disk. The configured timeout bounds the wait for a hung one.
ReservationCheck inspect_reservations(const agent::AgentConfig& config);

}  // namespace hapair::cli
