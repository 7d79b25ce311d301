// Finds the processes that keep mounts busy.
#pragma once

#include <sys/types.h>
#include <vector>
#include "agent/storage/mount_table.h"

namespace hapair::files {

// Without this process and the first. No other file system is touched, because a dead network mount would block.
std::vector<pid_t> users_of(const std::vector<agent::MountEntry>& mounts);

}  // namespace hapair::files
