// ccm.watchdog.container_covers_pools asserts that all resources end with the container's processes. A resource that
// lives in the host's kernel contradicts that.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// The pool's resources that outlive the container's processes. Only common types are recognized, so an empty list
// proves nothing.
std::vector<std::string> resources_in_the_kernel(const PoolConfig& pool);

// Rejects container_covers_pools for a pool with such resources, unless its disks are reserved. The partner can then
// block their writes by preempting the reservation.
void check_container_promise(ccm::ConfigObject& root, const AgentConfig& config);

}  // namespace hapair::agent
