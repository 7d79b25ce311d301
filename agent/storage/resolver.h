// Resolves names to locations, so that two names for one thing compare equal. A location is like a path:
//
//   disk/ID                     a disk, over any of its paths and through its multipath map
//   disk/ID/part2               a partition
//   disk/ID/lvm/GROUP/VOLUME    a logical volume, once for each of its disks, and also as lvm/GROUP/VOLUME
//   zfs/POOL/VOLUME, drbd/RESOURCE, path/srv/a, address/192.0.2.1, netns/NAME
//
// Two things overlap if a location of one contains a location of the other. A Resolver caches what it reads, so create
// a new one for each task. It opens no device and does not look into a file system that may hang.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "agent/storage/block_device.h"
#include "agent/storage/mount_table.h"
#include "agent/storage/usage.h"

namespace hapair::agent {

using Locations = std::set<std::string>;
// The disks of volume groups, ZFS pools and DRBD resources, by their locations. The kernel does not show all of them.
using MemberDisks = std::map<std::string, Locations>;

// Also true if the two locations are equal.
bool contains_location(std::string_view outer, std::string_view inner);
bool overlap(const Locations& one, const Locations& other);

class Resolver {
 public:
  // Paths are not followed below the mount points among `usages`.
  explicit Resolver(const Usages& usages = {}, MemberDisks members = {});

  Locations locations_of(const Usage& usage);
  const Locations& locations_of(const BlockDevice& device);
  // The block device that `usage` names. For a mount point: its device, unless that was first mounted elsewhere.
  std::optional<BlockDevice> device_of(const Usage& usage);
  // The uppermost mount at exactly this directory.
  const MountEntry* mount_at(const std::string& directory);
  // The mount that contains this file or directory.
  const MountEntry* mount_of(const std::string& path);
  const std::vector<MountEntry>& mounts();
  const std::vector<BlockDevice>& devices();

  struct Followed {
    std::string path;
    bool complete = true;  // false: it enters a file system that may hang
  };
  Followed follow(const std::string& path);

 private:
  // The target of a link, or an empty text for anything else. Nothing for a folder that may hang.
  const std::optional<std::string>& link_at(const std::string& path);
  bool may_hang(const std::string& directory);
  Locations device_locations(const Usage& usage);
  Locations volume_locations(const std::string& name);
  Locations locate(const BlockDevice& device);
  [[nodiscard]] Locations with_members(const std::string& location) const;

  MemberDisks members_;
  std::set<std::string> pool_mount_points_;
  std::optional<std::vector<MountEntry>> mounts_;
  std::optional<std::vector<BlockDevice>> devices_;
  std::map<std::string, std::optional<std::string>> links_;
  std::map<std::string, Locations> located_;  // by kernel name
};

}  // namespace hapair::agent
