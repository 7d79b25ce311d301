// Finds out whether a mount would work, without mounting. Each problem is "WHAT; REMEDY", or empty if there is none.
#pragma once

#include <string>
#include "agent/storage/superblock.h"
#include "ccm/base/fd.h"

namespace hapair::files {

using agent::read_superblock;
using agent::Superblock;

std::string folder_problem(const std::string& point);
// Lets the kernel load the file system's module, and parse the options.
std::string driver_problem(const std::string& type, const std::string& options);

// XFS and Btrfs refuse a disk while another with its UUID is mounted, such as a snapshot.
struct MountedClone {
  std::string problem{};
  bool can_be_ignored = false;  // it is certainly another disk, so the option nouuid is safe
};
MountedClone find_mounted_clone(const std::string& device);

// A file system gives the reason for a refusal only there.
class KernelLog {
 public:
  KernelLog();
  // The first lines about the device since the construction.
  [[nodiscard]] std::string about(const std::string& device) const;

 private:
  Fd log_;
};

}  // namespace hapair::files
