// A new mount namespace gets a copy of every mount, and a copy keeps the disk in use after the node has unmounted it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>
#include "agent/storage/mount_table.h"
#include "agent/types/filesystem/mount_users.h"

namespace hapair::files {

class MountCopies {
 public:
  // `own` are the node's mounts, with that of `device` on `point` last. There are none if an earlier stop was
  // interrupted. `device` is empty for a dataset, and `point` if it is unknown.
  MountCopies(std::string device, const std::string& point, const std::vector<agent::MountEntry>& own);

  // The processes that use the node's mounts `own`, or a copy.
  [[nodiscard]] std::set<pid_t> users(std::vector<agent::MountEntry> own) const;
  // Takes the mildest step that may free the disk. Returns false if it is free, or if no step is left.
  bool free_disk(Eviction& eviction);
  [[nodiscard]] const std::string& number() const { return number_; }

 private:
  [[nodiscard]] bool is_on_disk(const agent::MountEntry& mount) const;
  [[nodiscard]] bool is_copy(const agent::MountEntry& mount) const;
  [[nodiscard]] bool is_held_elsewhere() const;

  std::string device_;
  std::string point_;
  std::optional<agent::BlockDevice> disk_;
  std::string number_;  // of the file system, as in the mount table
  bool was_mounted_;
  std::set<std::string> old_points_;  // not yet renewed
};

}  // namespace hapair::files
