// Reads what LVM, ZFS, mdadm and blkid print about a pool's disks. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::agent {

// Each line of `lvm` or `zfs get`, in at least three fields.
std::vector<std::vector<std::string>> rows_in(const std::string& output, char separator);
// Parses `lvm pvs -o vg_name,pv_name`. A missing physical volume is listed as "[unknown]".
std::vector<std::string> physical_volumes_in(const std::string& output, std::string_view group);

// Parses `zpool list -HPv`. Skips unused spares, which pools may share, and usually cache devices, which hold no data.
std::vector<std::string> vdev_paths_in(const std::string& output, bool with_caches = false);

struct Signature {
  std::string device;
  std::string type{};
  std::string label{};
  std::string uuid{};
  std::string member_uuid{};
  std::string partition_table{};
};
// Parses `blkid -o export`.
std::vector<Signature> signatures_in(const std::string& output);

struct ZfsLabel {
  bool destroyed = false;
  bool detached = false;            // `zpool detach` and `zpool replace` leave the pool's name on the old disk
  std::size_t top_level_vdevs = 0;  // of the whole pool
  std::set<std::string> leaves{};   // the GUIDs of the disks in service in this disk's top-level vdev
};
// Parses `zdb -l`. Returns nothing if there is no label.
std::optional<ZfsLabel> zfs_label_in(const std::string& output);

// The UUID that mdadm.conf gives an array, as plain_uuid(). Empty if it gives none.
std::string array_uuid_in(const std::string& configuration, std::string_view array);
// Only the digits, because mdadm and blkid group them differently.
std::string plain_uuid(std::string_view uuid);
// Parses `mdadm --examine` for several disks. True if they include every member that any of them lists as active.
bool lists_all_members(const std::string& output);

}  // namespace hapair::agent
