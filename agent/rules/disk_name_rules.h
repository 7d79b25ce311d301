// The rule that every disk has a name that is the same after each boot.
#pragma once

#include <string>
#include <vector>
#include "agent/config/agent_config.h"

namespace hapair::agent {

// A problem for each kernel name among the mailbox disks and the pools' disks.
std::vector<std::string> kernel_disk_names(const AgentConfig& config);

}  // namespace hapair::agent
