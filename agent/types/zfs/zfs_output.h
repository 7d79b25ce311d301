// Reads what ZFS prints about a pool's disks. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace hapair::agent {

// Parses `zpool list -HPv`. Skips unused spares, which pools may share, and usually cache devices, which hold no data.
std::vector<std::string> vdev_paths_in(const std::string& output, bool with_caches = false);
// Parses `zpool status`. Counts the top-level vdevs, including logs, but neither caches nor spares.
std::size_t top_level_vdevs_in(const std::string& output);

struct ZfsLabel {
  bool destroyed = false;
  bool detached = false;            // `zpool detach` and `zpool replace` leave the pool's name on the old disk
  std::size_t top_level_vdevs = 0;  // of the whole pool
  std::set<std::string> leaves{};   // the GUIDs of the disks in service in this disk's top-level vdev
  std::size_t needed_leaves = 1;    // how many of them its data needs, at least
};
// Parses `zdb -l`. Returns nothing if there is no label.
std::optional<ZfsLabel> zfs_label_in(const std::string& output);

}  // namespace hapair::agent
