#include "agent/tools/cli/setup/pool_checks.h"

#include <fmt/core.h>

#include "agent/types/pool_usages.h"

namespace hapair::cli {

CheckFindings check_storage(const agent::AgentConfig& config) {
  const auto about = [&config](agent::ResourceId id, const std::string& text) {
    return config.source.remark(fmt::format("pools[{}].resources[{}]", id.pool, id.resource), text);
  };
  const agent::ToolReports reports = agent::ask_tools(agent::usages_in(config.pools));
  CheckFindings found;
  for (const agent::Conflict& conflict : agent::find_conflicts(config.pair, config.pools, reports.members))
    found.problems.push_back(about(conflict.later.resource.value_or(agent::ResourceId{}), conflict.text));
  for (const agent::VolatileCache& cache : agent::find_volatile_caches(config.pools, reports))
    found.warnings.push_back(about(cache.resource, cache.text));
  return found;
}

}  // namespace hapair::cli
