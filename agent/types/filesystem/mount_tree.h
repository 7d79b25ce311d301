// How mounts lie on each other. The table's order does not show that, because a mount can be moved.
#pragma once

#include <vector>
#include "agent/storage/mount_table.h"

namespace hapair::files {

// `tops` and all that is mounted below them, each before its parent. The first of `tops` comes last.
std::vector<agent::MountEntry> with_mounts_below(const std::vector<agent::MountEntry>& tops,
                                                 const std::vector<agent::MountEntry>& table);

// Whether another file system is mounted on a folder above it, so that its path leads elsewhere.
bool is_covered(const agent::MountEntry& mount);
// Detaches such a mount, and leaves the cover in place.
void detach_covered(const agent::MountEntry& mount);

}  // namespace hapair::files
