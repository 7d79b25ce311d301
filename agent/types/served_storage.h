// Everything that a pool serves must move with it. Reads sysfs and the mount table, and waits for nothing.
#pragma once

#include <string>
#include <vector>
#include "agent/storage/resolver.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {

struct ServedStorage {
  struct Outside {
    ResourceId resource;
    std::string text;  // a sentence with the remedy
    bool keeps_mounted = false;
    bool is_disk = false;
  };
  // A disk that no layer of the pool provides. It moves with the pool only if both nodes see the same disk there.
  struct SharedDisk {
    PoolIndex pool = 0;
    std::string path;
    std::string identity;  // see shared_identity()
    std::string sectors;
  };
  std::vector<Outside> outside;
  std::vector<SharedDisk> shared_disks;  // those that exist on this node
};

// `active`: the pools that `pools` would replace. The mount table may still show their file systems.
ServedStorage find_served_storage(const PoolList& pools, const MemberDisks& members = {}, const PoolList& active = {});

// The paths of served disks that certainly do not depend on a layer of the pool.
Lines plain_disks(const PoolConfig& pool);

// Whether the path alone shows that it is this device, or lies in this volume group, ZFS pool or mount.
bool is_named_in(const Usage& storage, const std::string& path);
std::string not_replicated_text(const std::string& path);

}  // namespace hapair::agent
