// The rules about what a node relies on without being able to confirm it.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// The configuration, and the scripts and settings that it names, if an ordinary account could change them.
std::vector<std::string> changeable_files(const AgentConfig& config);
// The pools whose only proof may be a hypervisor's "off", which a suspended machine also gets.
std::vector<std::string> pools_open_to_a_resume(const AgentConfig& config);

}  // namespace hapair::agent
