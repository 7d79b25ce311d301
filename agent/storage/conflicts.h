// Finds disks, volume groups, mount points, addresses and namespaces that two pools, or a pool and a mailbox disk, both
// use, under any names. Every check for conflicts ends here.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "agent/core/model/model.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

struct Conflict {
  struct User {
    std::optional<ResourceId> resource;  // nothing for a mailbox disk
    Usage usage;
    std::string title;
  };
  User earlier;             // the first of the two in the configuration; mailbox disks come before all pools
  User later;               // always a resource
  bool node_local = false;  // the conflict matters only while one node has both pools
  std::string text;         // a sentence with the remedy
};

// Returns the conflicts in the order of `users`.
std::vector<Conflict> find_conflicts(const std::vector<Conflict::User>& users, Resolver& resolver);
inline std::vector<Conflict> find_conflicts(const std::vector<Conflict::User>& users,
                                            Resolver&& resolver = Resolver()) {
  return find_conflicts(users, resolver);
}
// Whether each node has its own thing at this location.
bool is_node_local(const std::string& location);

}  // namespace hapair::agent
