// What one node can tell about the disks that must be shared. It writes to none of them.
#pragma once

#include <map>
#include <string>
#include "agent/storage/usage.h"
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/types/served_storage.h"

namespace hapair::cli {

// Those `disks`, the disks that `pools` reserve by name, and their volume groups, ZFS pools and arrays. Whatever `used`
// lacks is new.
std::map<std::string, SeenDisk> see_shared_disks(const std::vector<agent::ServedStorage::SharedDisk>& disks,
                                                 const agent::PoolList& pools, const agent::Usages& used);

}  // namespace hapair::cli
