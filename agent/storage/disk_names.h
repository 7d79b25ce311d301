// Names of disks that are the same after every boot. Reads only /dev and sysfs.
#pragma once

#include <string>

namespace hapair::agent {

// True for a name such as /dev/sdb, which depends on the order in which the kernel finds the disks.
bool is_kernel_name(const std::string& path);

// For a kernel name, the lasting name of that disk on this node. A path of a multipath map yields the map.
// Returns `path` if it is no kernel name, or if the disk does not exist or has no such name.
std::string lasting_path(const std::string& path);

}  // namespace hapair::agent
