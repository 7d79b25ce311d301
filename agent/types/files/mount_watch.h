// A file that the node replaces, such as /etc/passwd, loses the mount that covers it in a server's namespace.
#pragma once

#include <functional>
#include "agent/types/files/changes.h"

namespace hapair::files {

// The name of its process.
inline constexpr const char* kMountWatchName = "hapair-mounts";

// Starts a process that calls `restore` after each change of this mount namespace. It also works during maintenance,
// when no monitor runs.
void watch_mounts(const std::function<void(Changes&)>& restore, Changes& changes);

}  // namespace hapair::files
