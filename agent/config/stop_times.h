// Checks that the limits on a pool's stop allow for its resources' stop timeouts.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// For `hapair check`: a warning for each limit that is too short, with the arithmetic and the consequence. It is not an
// error, because most resources stop long before their timeouts.
std::vector<std::string> short_stop_bounds(const AgentConfig& config);

}  // namespace hapair::agent
