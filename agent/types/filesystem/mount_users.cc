#include "agent/types/filesystem/mount_users.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

using Mounts = std::vector<agent::MountEntry>;

bool lies_in_any(const std::string& path, const Mounts& mounts) {
  return std::ranges::any_of(mounts, [&path](const auto& mount) { return lies_in(path, mount.point); });
}

// The Unix sockets that are bound to a path on these mounts, as the links in /proc/PID/fd name them.
std::set<std::string> bound_sockets(const Mounts& mounts) {
  constexpr int kInodeField = 7;
  std::set<std::string> sockets;
  std::ifstream table("/proc/net/unix");
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields(line);
    std::string inode;
    std::string path;
    for (int field = 0; field < kInodeField; ++field) fields >> inode;
    if (std::getline(fields >> std::ws, path) && lies_in_any(path, mounts)) sockets.insert("socket:[" + inode + "]");
  }
  return sockets;
}

// The path alone is not enough, because a container may have another file system there. A service with private folders
// has its own copy of the mount, with another ID.
bool leads_into(const std::string& link, const Mounts& mounts, const std::set<std::string>& sockets) {
  std::error_code ignored;
  const std::string path = std::filesystem::read_symlink(link, ignored);
  if (sockets.contains(path)) return true;
  struct statx info{};
  if (!lies_in_any(path, mounts) || ::statx(AT_FDCWD, link.c_str(), AT_STATX_DONT_SYNC, STATX_MNT_ID, &info) != 0)
    return false;
  const std::string number = std::to_string(info.stx_dev_major) + ":" + std::to_string(info.stx_dev_minor);
  return std::ranges::any_of(mounts, [&](const agent::MountEntry& mount) {
    return mount.id == info.stx_mnt_id || (mount.number == number && lies_in(path, mount.point));
  });
}

bool uses(const std::string& process, const Mounts& mounts, const std::set<std::string>& sockets) {
  const auto has_link = [&](const std::string& folder, const std::vector<std::string>& names) {
    return std::ranges::any_of(names,
                               [&](const std::string& name) { return leads_into(folder + name, mounts, sockets); });
  };
  return has_link(process, {"cwd", "root", "exe"}) || has_link(process + "fd/", names_in(process + "fd")) ||
         has_link(process + "map_files/", names_in(process + "map_files"));
}

}  // namespace

std::vector<pid_t> users_of(const Mounts& mounts) {
  const std::set<std::string> sockets = bound_sockets(mounts);
  std::vector<pid_t> users;
  for (const std::string& name : names_in("/proc")) {
    const pid_t pid = parse_number<pid_t>(name).value_or(1);
    if (pid != 1 && pid != ::getpid() && uses("/proc/" + name + "/", mounts, sockets)) users.push_back(pid);
  }
  return users;
}

}  // namespace hapair::files
