#include "agent/storage/conflicts.h"

#include <fmt/core.h>
#include <algorithm>
#include <map>
#include <utility>

namespace hapair::agent {
namespace {

// Users with the same key may share a thing.
std::optional<ResourceId> sharing_key(const Conflict::User& user) {
  return user.resource && user.usage.kind != Usage::Kind::node_name ? ResourceId{user.resource->pool, 0}
                                                                    : user.resource;
}

std::string user_text(const Conflict::User& user) {
  const bool by_resource = user.usage.kind == Usage::Kind::replica && !user.usage.name.starts_with('/');
  return fmt::format("{}{} ({})", by_resource ? "the disk below " : "", user.usage.name, user.title);
}

std::string conflict_text(const Conflict::User& earlier, const Conflict::User& later, bool node_local) {
  const bool replica = earlier.usage.kind == Usage::Kind::replica || later.usage.kind == Usage::Kind::replica;
  const char* harm = !earlier.resource || replica ? "each would overwrite the other"
                     : node_local                 ? "one node cannot serve both pools"
                                                  : "both nodes could use it at once";
  return fmt::format("{} and {} are the same, or one contains the other, so {}; give each its own", user_text(earlier),
                     user_text(later), harm);
}

}  // namespace

bool is_node_local(const std::string& location) {
  return location.starts_with("netns/") || (location.starts_with("path/") && !location.starts_with("path/dev/"));
}

std::vector<Conflict> find_conflicts(const std::vector<Conflict::User>& users, Resolver& resolver) {
  std::vector<Locations> located;
  // For each location, the first user of each pool is enough to show a conflict with every other user.
  std::map<std::string, std::map<std::optional<ResourceId>, std::size_t>> at;
  for (std::size_t i = 0; i < users.size(); ++i) {
    for (const std::string& location : located.emplace_back(resolver.locations_of(users[i].usage)))
      at[location].try_emplace(sharing_key(users[i]), i);
  }
  std::map<std::pair<std::size_t, std::size_t>, bool> pairs;  // the value is true if the conflict is node-local
  for (std::size_t i = 0; i < users.size(); ++i) {
    for (std::string location : located[i]) {
      for (; location.contains('/'); location.erase(location.rfind('/'))) {
        const auto found = at.find(location);
        if (found == at.end()) continue;
        for (const auto& [key, other] : found->second) {
          if (key == sharing_key(users[i])) continue;
          pairs.try_emplace(std::minmax(i, other), true).first->second &= is_node_local(location);
        }
      }
    }
  }
  std::vector<Conflict> conflicts;
  for (const auto& [places, local] : pairs) {
    const Conflict::User& earlier = users[places.first];
    const Conflict::User& later = users[places.second];
    const bool node_local = local && earlier.resource;
    conflicts.push_back({earlier, later, node_local, conflict_text(earlier, later, node_local)});
  }
  return conflicts;
}

}  // namespace hapair::agent
