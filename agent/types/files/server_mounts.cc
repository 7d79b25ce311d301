#include "agent/types/files/server_mounts.h"

#include <sys/mount.h>
#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

bool is_at_or_below(std::string_view path, std::string_view folder) { return folder == "/" || lies_in(path, folder); }

bool lies_in_any(const std::string& path, std::initializer_list<std::string_view> folders) {
  return std::ranges::any_of(folders, [&path](std::string_view folder) { return lies_in(path, folder); });
}

// For the server's programs, its settings or its export.
bool is_needed(const std::string& point, const ServerPlaces& places) {
  const std::array<std::string_view, 10> paths{places.directory, places.memory,    places.state, "/etc",
                                               "/usr/bin",       "/usr/sbin",      "/usr/lib",   "/usr/lib64",
                                               "/usr/share",     "/usr/local/sbin"};
  return lies_in(point, places.directory) ||
         std::ranges::any_of(paths, [&point](std::string_view path) { return is_at_or_below(path, point); });
}

// One may have left meanwhile, which is the aim anyway.
bool detach_foreign_mounts(const ServerPlaces& places) {
  const std::vector<std::string> points = foreign_mounts(agent::read_mount_table(), places);
  for (const std::string& point : points) ::umount2(point.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
  return !points.empty();
}

// The node's mounts keep arriving only below the pool's directory. ZFS mounts snapshots and new datasets there.
void make_private(const ServerPlaces& places, Changes& changes) {
  for (const agent::MountEntry& mount : agent::read_mount_table()) {
    const char* point = mount.point.c_str();
    if (lies_in(mount.point, places.directory)) continue;
    if (is_at_or_below(places.directory, mount.point)) {
      changes.check(::mount(nullptr, point, nullptr, MS_PRIVATE, nullptr), "make " + mount.point + " private");
    } else if (!lies_in_any(mount.point.substr(0, mount.point.rfind('/')), {"/proc", "/sys", "/dev", "/run"})) {
      ::mount(nullptr, point, nullptr, MS_PRIVATE | MS_REC, nullptr);
    }
  }
}

}  // namespace

// Below the system's folders, only disks count, and only those that no needed mount is on.
std::vector<std::string> foreign_mounts(const std::vector<agent::MountEntry>& table, const ServerPlaces& places) {
  std::set<std::string> needed_devices;
  for (const agent::MountEntry& mount : table) {
    if (is_needed(mount.point, places)) needed_devices.insert(mount.number);
  }
  std::vector<std::string> points;
  for (const agent::MountEntry& mount : std::views::reverse(table)) {
    if (is_needed(mount.point, places)) continue;
    const bool on_disk =
        !mount.number.starts_with("0:") || mount.type == "btrfs" || mount.type == "zfs" || mount.type == "overlay";
    if (!lies_in_any(mount.point, {"/etc", "/usr", "/proc", "/sys", "/dev", "/run"}) ||
        (on_disk && !needed_devices.contains(mount.number)))
      points.push_back(mount.point);
  }
  return points;
}

// The node's mounts arrive until the namespace is private, so only a list from after that counts.
void drop_foreign_mounts(const ServerPlaces& places, Changes& changes) {
  constexpr int kPasses = 3;
  if (!changes.ok()) return;
  detach_foreign_mounts(places);
  make_private(places, changes);
  for (int pass = 0; pass < kPasses; ++pass) {
    if (!detach_foreign_mounts(places)) return;
  }
  if (const auto left = foreign_mounts(agent::read_mount_table(), places); !left.empty())
    changes.fail(left.front() + " cannot be unmounted in the server's namespace");
}

// The journal and the user databases are reached by links, because they create their folders again when they restart.
void mount_private_folders(const ServerPlaces& places, const std::vector<std::string>& services, Changes& changes) {
  const std::string run = places.memory + "/run";
  changes.make_folder(places.memory);  // an administrator may have emptied /var/cache
  changes.mount("tmpfs", places.memory, 0, "mode=755");
  for (const char* folder : {"/node", "/systemd", "/hapair"}) changes.make_folder(run + folder);
  changes.bind("/run", run + "/node");
  changes.bind(run, "/run", MS_REC);
  for (const char* name : {"nslcd", "nscd", "sssd", "systemd/journal", "systemd/userdb"})
    changes.link(std::string("/run/node/") + name, std::string("/run/") + name);
  for (const std::string& name : services) changes.link("/run/node/" + name, "/run/" + name);
}

std::vector<std::string> pool_mounts(const ServerPlaces& places) {
  std::vector<std::string> points;
  for (const agent::MountEntry& mount : agent::read_mount_table()) {
    if (lies_in(mount.point, places.directory)) points.insert(points.begin(), mount.point);
  }
  return points;
}

bool release_mounts(const ServerPlaces& places) {
  const std::vector<agent::MountEntry> table = agent::read_mount_table();
  return !table.empty() && std::ranges::all_of(std::views::reverse(table), [&places](const agent::MountEntry& mount) {
    const bool of_pool =
        mount.point == places.state || mount.point == places.memory + "/top" || lies_in(mount.point, places.directory);
    return !of_pool || ::umount2(mount.point.c_str(), UMOUNT_NOFOLLOW) == 0;
  });
}

}  // namespace hapair::files
