// Describes what a reload does to the pools.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// One line for each step; empty if at most settings change.
std::vector<std::string> reload_steps(const AgentConfig& active, const AgentConfig& next);
// True if the list of pools or their homes change. A running engine cannot adapt to that.
bool needs_new_engine(const AgentConfig& active, const AgentConfig& next);

}  // namespace hapair::agent
