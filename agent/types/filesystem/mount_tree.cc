#include "agent/types/filesystem/mount_tree.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <ranges>
#include <set>
#include "agent/types/files/settings.h"
#include "agent/types/filesystem/mount_point.h"

namespace hapair::files {
namespace {

using agent::MountEntry;

void add_tree(const MountEntry& top, const std::vector<MountEntry>& table, std::vector<MountEntry>& mounts) {
  if (std::ranges::count(mounts, top.id, &MountEntry::id) > 0) return;
  for (const MountEntry& child : std::views::reverse(table)) {
    if (child.parent_id == top.id && child.id != top.id) add_tree(child, table, mounts);
  }
  mounts.push_back(top);
}

// The outermost comes first.
std::vector<std::string> covers_of(const MountEntry& mount) {
  const std::vector<MountEntry> table = agent::read_mount_table();
  std::set<std::uint64_t> ancestors;
  for (std::uint64_t id = mount.parent_id; ancestors.insert(id).second;) {
    const auto parent = std::ranges::find(table, id, &MountEntry::id);
    if (parent != table.end()) id = parent->parent_id;
  }
  std::vector<std::string> points;
  for (const MountEntry& other : table) {
    // A mount that lies below one of the ancestors is covered itself.
    const bool is_visible = std::ranges::none_of(table, [&](const MountEntry& each) {
      return each.parent_id == other.parent_id && ancestors.contains(each.id) && lies_in(other.point, each.point);
    });
    if (is_visible && ancestors.contains(other.parent_id) && !ancestors.contains(other.id) && other.point != "/" &&
        other.point != mount.point && lies_in(mount.point, other.point))
      points.push_back(other.point);
  }
  std::ranges::sort(points);
  return points;
}

}  // namespace

std::vector<MountEntry> with_mounts_below(const std::vector<MountEntry>& tops, const std::vector<MountEntry>& table) {
  std::vector<MountEntry> mounts;
  for (const MountEntry& top : std::views::reverse(tops)) add_tree(top, table, mounts);
  return mounts;
}

bool is_covered(const MountEntry& mount) { return !covers_of(mount).empty(); }

// No path leads to it here. A child uncovers its folder in a namespace of its own, and replaces that folder.
void detach_covered(const MountEntry& mount) {
  const pid_t child = ::fork();
  if (child != 0) return static_cast<void>(child > 0 && ::waitpid(child, nullptr, 0) == child);
  if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_PRIVATE | MS_REC, nullptr) != 0) ::_exit(1);
  const std::vector<MountEntry> table = agent::read_mount_table();
  const auto copy = std::ranges::find_if(
      table, [&mount](const MountEntry& each) { return each.point == mount.point && each.number == mount.number; });
  if (copy == table.end()) ::_exit(1);
  for (auto covers = covers_of(*copy); !covers.empty(); covers = covers_of(*copy)) {
    if (::umount2(covers.front().c_str(), UMOUNT_NOFOLLOW | MNT_DETACH) != 0) ::_exit(1);
  }
  if (::umount2(mount.point.c_str(), UMOUNT_NOFOLLOW | MNT_DETACH) == 0) renew_mount_point(mount.point);
  ::_exit(0);
}

}  // namespace hapair::files
