// Reads and changes the mounts of containers and sandboxes. The process enters their namespaces briefly, so it must
// have one thread. Its current folder is the root afterwards.
#pragma once

#include <sys/types.h>
#include <functional>
#include <set>
#include <vector>
#include "agent/storage/mount_table.h"
#include "ccm/base/fd.h"

namespace hapair::files {

struct MountNamespace {
  Fd handle;
  std::set<pid_t> keepers;  // it exists as long as one of these does
  std::vector<agent::MountEntry> mounts{};

  // Also detaches what is below it. Fails if another mount covers it, or if a user namespace has inherited it.
  [[nodiscard]] bool detach(const agent::MountEntry& mount) const;
};

// Includes the namespaces that only a thread, a descriptor or a bind mount keeps.
void for_other_namespaces(const std::function<void(const MountNamespace&)>& visit);

}  // namespace hapair::files
