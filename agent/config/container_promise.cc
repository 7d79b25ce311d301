#include "agent/config/container_promise.h"

#include <algorithm>

#include "agent/types/resource_type.h"
#include "ccm/base/join.h"

namespace hapair::agent {

std::vector<std::string> resources_in_the_kernel(const PoolConfig& pool) {
  std::vector<std::string> found;
  for (const ResourceConfig& resource : pool.resources) {
    if (namesake_of(resource).in_kernel(resource)) found.push_back(resource.name + " (" + resource.type + ")");
  }
  return found;
}

void check_container_promise(ccm::ConfigObject& root, const AgentConfig& config) {
  if (!config.pair.watchdog || !config.pair.watchdog->container_covers_pools) return;
  for (const PoolConfig& pool : config.pools) {
    if (std::ranges::any_of(pool.resources, [](const auto& r) { return r.kind == ResourceKind::reservation; }))
      continue;
    const std::vector<std::string> found = resources_in_the_kernel(pool);
    if (found.empty()) continue;
    root.problems().add_sentence(
        root.path("ccm.watchdog.container_covers_pools"),
        "this setting requires that every resource ends with the container's processes, but these resources of " +
            pool.name.text() + " run in the host's kernel: " + joined(found) + "; remove the setting, or give " +
            pool.name.text() + " a resource of type \"scsi:reservation\" to block their writes");
  }
}

}  // namespace hapair::agent
