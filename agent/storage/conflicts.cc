#include "agent/storage/conflicts.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "agent/config/config_hash.h"

namespace hapair::agent {
namespace {

struct LocatedUser {
  Conflict::User user;
  std::string title;
  Locations locations;
};

bool is_node_local(const std::string& location) {
  return location.starts_with("netns/") || (location.starts_with("path/") && !location.starts_with("path/dev/"));
}

std::vector<LocatedUser> locate_users(const AgentConfig& config, const MemberDisks& members) {
  Resolver resolver(config.pools, members);
  std::vector<LocatedUser> users;
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    const Usage usage{Usage::Kind::device, network.device};
    if (!usage.name.empty()) users.push_back({{std::nullopt, usage}, network.title(), resolver.locations_of(usage)});
  }
  for (PoolIndex p = 0; p < config.pools.size(); ++p) {
    const PoolConfig& pool = config.pools[p];
    for (std::size_t r = 0; r < pool.resources.size(); ++r) {
      for (const Usage& usage : usages_of(pool.resources[r])) {
        users.push_back(
            {{ResourceId{p, r}, usage}, pool.name.text() + "/" + pool.resources[r].name, resolver.locations_of(usage)});
      }
    }
  }
  return users;
}

std::optional<PoolIndex> pool_of(const LocatedUser& located) {
  return located.user.resource ? std::optional(located.user.resource->pool) : std::nullopt;
}

std::string conflict_text(const LocatedUser& earlier, const LocatedUser& later, bool node_local) {
  const char* harm = !earlier.user.resource ? "each would overwrite the other"
                     : node_local           ? "one node cannot serve both pools"
                                            : "both nodes could use it at once";
  return fmt::format("{} ({}) and {} ({}) are the same, or one contains the other, so {}; give each its own",
                     earlier.user.usage.name, earlier.title, later.user.usage.name, later.title, harm);
}

}  // namespace

std::vector<Conflict> find_conflicts(const AgentConfig& config, const MemberDisks& members) {
  const std::vector<LocatedUser> users = locate_users(config, members);
  // For each location, the first user of each pool is enough to show a conflict with every other user.
  std::map<std::string, std::map<std::optional<PoolIndex>, std::size_t>> at;
  for (std::size_t i = 0; i < users.size(); ++i) {
    for (const std::string& location : users[i].locations) at[location].try_emplace(pool_of(users[i]), i);
  }
  std::map<std::pair<std::size_t, std::size_t>, bool> pairs;  // the value is true if the conflict is node-local
  for (std::size_t i = 0; i < users.size(); ++i) {
    for (std::string location : users[i].locations) {
      for (; location.contains('/'); location.erase(location.rfind('/'))) {
        const auto found = at.find(location);
        if (found == at.end()) continue;
        for (const auto& [pool, other] : found->second) {
          if (pool == pool_of(users[i])) continue;
          pairs.try_emplace(std::minmax(i, other), true).first->second &= is_node_local(location);
        }
      }
    }
  }
  std::vector<Conflict> conflicts;
  for (const auto& [places, local] : pairs) {
    const LocatedUser& earlier = users[places.first];
    const LocatedUser& later = users[places.second];
    const bool node_local = local && earlier.user.resource;
    conflicts.push_back({earlier.user, later.user, node_local, conflict_text(earlier, later, node_local)});
  }
  return conflicts;
}

Locations pair_wide_locations(const PoolConfig& pool, Resolver& resolver) {
  Locations locations;
  for (const ResourceConfig& resource : pool.resources) {
    // Skip an OCF resource without parameters. Its agent tells instances apart by name, which includes the pool's name.
    if (resource.kind != ResourceKind::ocf || !resource.parameters.empty())
      locations.insert(fmt::format("resource/{:x}", definition_hash(resource)));
    for (const Usage& usage : usages_of(resource)) locations.merge(resolver.locations_of(usage));
  }
  std::erase_if(locations, is_node_local);
  return locations;
}

}  // namespace hapair::agent
