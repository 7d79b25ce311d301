// The mounts in a file server's namespace.
#pragma once

#include <string>
#include <vector>
#include "agent/storage/mount_table.h"
#include "agent/types/files/changes.h"

namespace hapair::files {

// What a running server keeps in memory, beside its daemons' files.
inline constexpr const char* kMarks = "/run/hapair";

struct ServerPlaces {
  std::string kind;       // "nfs" or "smb"
  std::string directory;  // the pool's mount point, without links
  std::string memory;     // covered by a file system in memory
  std::string state;      // where the pool's state folder is mounted

  [[nodiscard]] std::string state_name() const { return ".hapair-" + kind; }
};

// The mount points that could be another pool's, children first. Pure.
std::vector<std::string> foreign_mounts(const std::vector<agent::MountEntry>& table, const ServerPlaces& places);
// A copy of another pool's mount would keep that file system in use after the pool has left.
void drop_foreign_mounts(const ServerPlaces& places, Changes& changes);
// Mounts `memory` and a private /run. `services` are the folders of the node's /run that stay visible.
void mount_private_folders(const ServerPlaces& places, const std::vector<std::string>& services, Changes& changes);
// The mount points at and below the pool's directory, children first.
std::vector<std::string> pool_mounts(const ServerPlaces& places);
// True when this namespace no longer has the file system. The node's own unmount cannot tell that.
bool release_mounts(const ServerPlaces& places);

}  // namespace hapair::files
