// Finds and ends the processes that keep a mount busy.
#pragma once

#include <sys/types.h>
#include <set>
#include <string>
#include <vector>
#include "agent/storage/mount_table.h"
#include "ccm/base/time.h"

namespace hapair::files {

// The processes with a file, folder or socket on one of `mounts`, or on any mount of the file system `number` ("8:16").
std::set<pid_t> users_of(const std::vector<agent::MountEntry>& mounts, const std::string& number);

// False for another account, and for the root of a user namespace.
bool runs_as_root(pid_t pid);

// Sends each process SIGTERM once, so that it can save its work. After a grace period, it sends SIGKILL.
class Eviction {
 public:
  // Returns whether any of them is new.
  bool signal(const std::set<pid_t>& processes);
  // Whether one of them is exiting. It then shows no mounts or files, although the kernel has yet to release them.
  [[nodiscard]] bool is_in_progress() const;
  [[nodiscard]] bool grace_is_over() const { return !asked_.empty() && clock_.now() >= kill_at_; }

 private:
  SystemClock clock_;
  Instant kill_at_;
  std::set<pid_t> asked_;
};

}  // namespace hapair::files
