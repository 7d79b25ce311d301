// Finds what in the kernel keeps a file or folder in use, although no process has it open.
#pragma once

#include <string>
#include <vector>

namespace hapair::agent {

struct KernelUser {
  std::string path;
  std::string use;      // completes "PATH is ...", such as "attached to /dev/loop0"
  bool writes = false;  // it can write to a block device at `path`
};

// nvmet namespaces, LIO backstores and loop devices.
std::vector<KernelUser> backing_paths();
// Those, and swap, the exports of the node's own NFS server, and the layers of overlays in any mount namespace.
std::vector<KernelUser> kernel_users();

// "process 7 (sh)"
std::string process_title(const std::string& pid);
// One process of each mount namespace. The first is "self".
std::vector<std::string> one_process_per_namespace();
// " in the mount namespace of process 7 (sh)", or empty for "self".
std::string in_namespace_of(const std::string& pid);

}  // namespace hapair::agent
