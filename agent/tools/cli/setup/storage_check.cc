#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <iterator>

#include "agent/core/model/transitions.h"
#include "agent/tools/cli/setup/pool_checks.h"
#include "agent/tools/client/contact.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/enum_text.h"
#include "ccm/config/accepted_config.h"

namespace hapair::cli {
namespace {

agent::Usages layers_of(const agent::PoolConfig& pool) {
  agent::Usages layers;
  for (const agent::ResourceConfig& resource : pool.resources)
    std::ranges::move(agent::namesake_of(resource).provided_storage(resource), std::back_inserter(layers));
  return layers;
}

}  // namespace

agent::PoolList served_pools(const agent::AgentConfig& config) {
  const OptionalStatus status = optional_status({.config = config.source.file(), .socket = config.control_socket()});
  if (!status) return {};
  auto active = agent::load_agent_config(
      ccm::AcceptedConfig("hapaird", status->configuration().file(), config.pair.run_dir).path());
  if (!active) return {};
  std::erase_if(active->pools, [&status](const agent::PoolConfig& pool) {
    return std::ranges::none_of(status->pools(), [&pool](const control::v1::PoolStatus& each) {
      return each.name() == pool.name.view() && each.state() == agent::PoolState::serving;
    });
  });
  return std::move(active->pools);
}

CheckFindings check_storage(const agent::AgentConfig& config, const agent::ToolReports& reports) {
  const auto about = [&config](agent::ResourceId id, const std::string& text) {
    return config.source.remark(fmt::format("pools[{}].resources[{}]", id.pool, id.resource), text);
  };
  CheckFindings found;
  for (const agent::VolatileCache& cache : agent::tolerated_caches(config.pools, reports))
    found.warnings.push_back(about(cache.resource, cache.text));
  const auto offers_blocks = [](const agent::PoolConfig& pool) { return agent::service_of(pool).serves_blocks; };
  if (std::ranges::none_of(config.pools, offers_blocks)) return found;
  // All volumes of a running pool exist, so a missing one is a wrong name.
  for (const agent::PoolConfig& active : served_pools(config)) {
    const auto pool = std::ranges::find(config.pools, active.name, &agent::PoolConfig::name);
    if (pool == config.pools.end() || layers_of(*pool) != layers_of(active)) continue;
    for (std::size_t r = 0; r < pool->resources.size(); ++r) {
      for (const agent::OfferedDisk& disk : agent::type_of(pool->resources[r]).offered_disks(pool->resources[r])) {
        if (!disk.removed && ::geteuid() == 0 && !agent::BlockDevice::at(disk.device))
          found.problems.push_back(about({static_cast<agent::PoolIndex>(pool - config.pools.begin()), r},
                                         disk.device + " is not a block device here; correct the path, or create it"));
      }
    }
  }
  return found;
}

}  // namespace hapair::cli
