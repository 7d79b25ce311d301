// Reads a file system's identity from its disk.
#pragma once

#include <string>

namespace hapair::agent {

struct Superblock {
  std::string type{};
  std::string uuid{};
  std::string member_uuid{};  // of one disk of Btrfs
  bool operator==(const Superblock&) const = default;
};
// Empty if the device has no file system that can be read. It blocks for as long as the disk does.
Superblock read_superblock(const std::string& device);
// Searches the disks if `path` is a link by UUID or label that udev has not made, as mount does. Otherwise `path`.
std::string device_behind_tag(const std::string& path);

}  // namespace hapair::agent
