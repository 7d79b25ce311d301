#include "agent/types/filesystem/mount_copies.h"

#include <fcntl.h>
#include <algorithm>
#include <functional>
#include <iterator>
#include <ranges>
#include <utility>
#include "agent/types/files/settings.h"
#include "agent/types/filesystem/mount_point.h"
#include "agent/types/filesystem/other_namespaces.h"

namespace hapair::files {

MountCopies::MountCopies(std::string device, const std::string& point, const std::vector<agent::MountEntry>& own)
    : device_(std::move(device)),
      point_(point),
      disk_(agent::BlockDevice::at(device_)),
      was_mounted_(!own.empty()),
      old_points_{point} {
  if (disk_) number_ = disk_->attribute("dev");
  if (was_mounted_) number_ = own.back().number;
  for (const agent::MountEntry& mount : own) {
    if (mount.number == number_) old_points_.insert(mount.point);
  }
  old_points_.erase("");
}

bool MountCopies::is_on_disk(const agent::MountEntry& mount) const {
  return mount.number == number_ || (mount.type == "btrfs" && disk_ && mount.device() == disk_);
}

// An overlay has a hidden copy for each of its layers. Their paths may mean something else in another namespace, so
// they count only after the other steps have failed.
bool MountCopies::is_copy(const agent::MountEntry& mount) const {
  if (mount.type != "overlay" || point_.empty() || !old_points_.empty()) return is_on_disk(mount);
  return std::ranges::any_of(split_trimmed(mount.super_options, ",=:"),
                             [this](const std::string& layer) { return lies_in(layer, point_); });
}

// A mount that the node still has belongs to another resource, or to an administrator.
bool MountCopies::is_held_elsewhere() const {
  const Fd disk(::open(device_.c_str(), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC));
  return !disk.valid() && (errno == EBUSY || was_mounted_) &&
         std::ranges::none_of(agent::read_mount_table(), std::bind_front(&MountCopies::is_on_disk, this));
}

std::set<pid_t> MountCopies::users(std::vector<agent::MountEntry> own) const {
  // Other subvolumes of Btrfs may be other resources, which keep running.
  if (std::ranges::any_of(agent::read_mount_table(), [&](const agent::MountEntry& mount) {
        return is_on_disk(mount) && std::ranges::count(own, mount.id, &agent::MountEntry::id) == 0;
      }))
    return users_of(own, "");
  for_other_namespaces([&](const MountNamespace& space) {
    std::ranges::copy_if(space.mounts, std::back_inserter(own), std::bind_front(&MountCopies::is_copy, this));
  });
  return users_of(own, number_);
}

bool MountCopies::free_disk(Eviction& eviction) {
  if (!is_held_elsewhere()) return false;
  const std::set<pid_t> found = users({});
  eviction.signal(found);
  if (!found.empty() && !eviction.grace_is_over()) return true;

  bool detached = false;
  bool stuck = false;
  std::set<pid_t> keepers;
  for_other_namespaces([&](const MountNamespace& space) {
    for (const agent::MountEntry& mount : std::views::reverse(space.mounts)) {
      if (!is_copy(mount)) continue;
      const bool gone = space.detach(mount);
      (gone ? detached : stuck) = true;
      if (!gone) keepers.insert(space.keepers.begin(), space.keepers.end());
    }
  });
  if (detached) return true;
  if ((stuck || was_mounted_) && !old_points_.empty()) {
    std::ranges::for_each(std::exchange(old_points_, {}), renew_mount_point);
    return true;
  }
  std::erase_if(keepers, runs_as_root);
  eviction.signal(keepers);
  return !keepers.empty() || !found.empty() || eviction.is_in_progress();
}

}  // namespace hapair::files
