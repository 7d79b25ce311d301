#include "agent/types/pool_usages.h"

#include <fmt/core.h>
#include <algorithm>
#include <iterator>

namespace hapair::agent {

Usages all_usages_of(const ResourceConfig& resource) {
  Usages usages = namesake_of(resource).usages(resource);
  std::erase_if(usages, [](const Usage& usage) { return usage.name.empty() || usage.name == "/dev/null"; });
  return usages;
}

Usages usages_of(const ResourceConfig& resource) {
  Usages usages = all_usages_of(resource);
  std::erase_if(usages, [](const Usage& usage) { return usage.kind == Usage::Kind::replica; });
  return usages;
}

Usages usages_in(const PoolList& pools) {
  Usages usages;
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources)
      std::ranges::move(all_usages_of(resource), std::back_inserter(usages));
  }
  return usages;
}

bool has_usages(const PoolConfig& pool) {
  return std::ranges::any_of(pool.resources, [](const ResourceConfig& each) { return !usages_of(each).empty(); });
}

std::vector<Conflict::User> users_in(const PoolList& pools, const std::function<Usages(const ResourceConfig&)>& usages,
                                     const char* separator) {
  std::vector<Conflict::User> users;
  for (PoolIndex p = 0; p < pools.size(); ++p) {
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      for (Usage& usage : usages(pools[p].resources[r]))
        users.push_back(
            {ResourceId{p, r}, std::move(usage), pools[p].name.text() + separator + pools[p].resources[r].name});
    }
  }
  return users;
}

std::vector<Conflict::User> users_in(const ccm::PairConfig& pair, const PoolList& pools) {
  std::vector<Conflict::User> users;
  for (const ccm::NetworkConfig& network : pair.networks) {
    if (!network.device.empty())
      users.push_back({std::nullopt, {Usage::Kind::device, network.device}, network.title()});
  }
  std::ranges::move(users_in(pools, all_usages_of, "/"), std::back_inserter(users));
  return users;
}

std::vector<Conflict> find_conflicts(const ccm::PairConfig& pair, const PoolList& pools, const MemberDisks& members) {
  return find_conflicts(users_in(pair, pools), Resolver(usages_in(pools), members));
}

std::vector<VolatileCache> find_volatile_caches(const PoolList& pools, const ToolReports& reports) {
  std::vector<VolatileCache> caches;
  std::vector<std::string> own_mounts;
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (const auto key = type_of(resource).traits.mount_parameter; !key.empty())
        own_mounts.push_back(resource.parameter(key));
    }
  }
  CacheSearch search(usages_in(pools), reports, own_mounts);
  for (PoolIndex p = 0; p < pools.size(); ++p) {
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      const ResourceConfig& resource = pools[p].resources[r];
      for (CacheFinding& found : namesake_of(resource).cache_risk(resource, search)) {
        // hapair's own agents run the remedy in each start and monitor.
        const bool is_repaired = !found.command.empty() && resource.provider == "hapair";
        caches.push_back({{p, r},
                          fmt::format("{}/{} {} lose acknowledged writes when its node fails: {}", pools[p].name.view(),
                                      resource.name, found.certain ? "can" : "might", found.cause),
                          std::move(found.command),
                          found.certain && !found.tolerated && !is_repaired});
      }
    }
  }
  return caches;
}

std::vector<VolatileCache> tolerated_caches(const PoolList& pools, const ToolReports& reports) {
  std::vector<VolatileCache> caches = find_volatile_caches(pools, reports);
  std::erase_if(caches, [](const VolatileCache& cache) { return cache.refused; });
  return caches;
}

Usages data_usages(const PoolConfig& pool) {
  Usages usages = usages_in({pool});
  for (const ResourceConfig& target : pool.resources) {
    const std::string state = type_of(target).traits.serves_blocks ? type_of(target).synchronous_folder(target) : "";
    if (state.empty()) continue;
    for (const ResourceConfig& mount : pool.resources) {
      if (mount.parameter(type_of(mount).traits.mount_parameter) != state) continue;
      for (const Usage& usage : usages_of(mount)) std::erase(usages, usage);
    }
  }
  return usages;
}

}  // namespace hapair::agent
