// The folder at the top of a pool in which a file server keeps its state. Clients may be able to write to the pool's
// directory, so nothing here follows a symbolic link.
#pragma once

#include <string>
#include <vector>
#include "agent/types/files/server_mounts.h"

namespace hapair::files {

// Mounts it at `places.state`, with these folders in it. On a full file system, that is a copy in memory.
void mount_state(const ServerPlaces& places, const std::vector<std::string>& folders, Changes& changes);
bool is_state_in_memory();
// From then on, not even root on a client can rename the folder, or make the server follow a link. A server that an
// earlier release has started gets this at its next monitor.
void confine_state(const ServerPlaces& places, Changes& changes);
void unlock_state(const ServerPlaces& places);

}  // namespace hapair::files
