// A loop device or a swap file keeps a file system busy, although no process has the file open.
#pragma once

#include "agent/types/filesystem/mount_users.h"

namespace hapair::files {

// Unmounts and detaches the loop devices whose images are on this mount, or signals their users. Repeat it while the
// mount is busy.
void release_loop_images(const agent::MountEntry& busy, Eviction& eviction);
void release_swap_files(const agent::MountEntry& busy);

}  // namespace hapair::files
