// Configured programs that a node can serve without, such as alert agents. If one is missing, `hapair check` fails, but
// hapaird starts with a warning.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// One message for each: position, key, program, fault and consequence. Each call checks the files again.
std::vector<std::string> programs_missing(const AgentConfig& config);

}  // namespace hapair::agent
