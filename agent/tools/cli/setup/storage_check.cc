#include "agent/tools/cli/setup/storage_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "agent/base/os/run_to_end.h"
#include "agent/storage/conflicts.h"
#include "agent/storage/write_caches.h"

namespace hapair::cli {

agent::ToolReports ask_tools(const std::vector<agent::ToolQuery>& queries) {
  agent::ToolReports reports;
  for (const agent::ToolQuery& query : queries) query.take(agent::run_to_end(query.call()), reports);
  return reports;
}

CheckFindings check_storage(const agent::AgentConfig& config) {
  const auto about = [&config](agent::ResourceId id, const std::string& text) {
    return config.source.remark(fmt::format("pools[{}].resources[{}]", id.pool, id.resource), text);
  };
  std::vector<agent::ToolQuery> queries = agent::lvm_queries(config.pools);
  std::ranges::move(agent::zfs_queries(config.pools), std::back_inserter(queries));
  const agent::ToolReports reports = ask_tools(queries);
  CheckFindings found;
  for (const agent::Conflict& conflict : agent::find_conflicts(config, reports.members))
    found.problems.push_back(about(conflict.later.resource.value_or(agent::ResourceId{}), conflict.text));
  for (const agent::VolatileCache& cache : agent::find_volatile_caches(config.pools, reports))
    found.warnings.push_back(about(cache.resource, cache.text));
  return found;
}

}  // namespace hapair::cli
