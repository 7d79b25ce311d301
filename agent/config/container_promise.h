// ccm.watchdog.container_covers_pools asserts that all resources end with the container's processes. A resource that
// lives in the host's kernel contradicts that.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// The pool's resources that outlive the container's processes. It knows only common ones, so an empty list proves
// nothing.
std::vector<std::string> resources_in_the_kernel(const PoolConfig& pool);

// Rejects the setting for a pool with such resources, unless its disks are reserved. The partner's preempt then stops
// their writes.
void check_container_promise(ccm::ConfigObject& root, const AgentConfig& config);

}  // namespace hapair::agent
