#include "agent/types/filesystem/mount_users.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

using Mounts = std::vector<agent::MountEntry>;

bool lies_in_any(const std::string& path, const Mounts& mounts) {
  return std::ranges::any_of(mounts, [&path](const auto& mount) { return lies_in(path, mount.point); });
}

// The Unix sockets whose names are paths on these mounts, as the links in /proc/PID/fd name them. Any user can choose
// such a name, or forge a line with it, so these are only candidates.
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
bool leads_into(const std::string& link, const Mounts& mounts) {
  std::error_code ignored;
  const std::string path = std::filesystem::read_symlink(link, ignored);
  struct statx info{};
  if (!lies_in_any(path, mounts) || ::statx(AT_FDCWD, link.c_str(), AT_STATX_DONT_SYNC, STATX_MNT_ID, &info) != 0)
    return false;
  const std::string number = std::to_string(info.stx_dev_major) + ":" + std::to_string(info.stx_dev_minor);
  return std::ranges::any_of(mounts, [&](const agent::MountEntry& mount) {
    return mount.id == info.stx_mnt_id || (mount.number == number && lies_in(path, mount.point));
  });
}

// The kernel opens the file that the socket is really bound to.
bool is_bound_in(pid_t pid, int descriptor, const Mounts& mounts) {
  const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  const Fd socket(static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), descriptor, 0)));
  constexpr unsigned long kOpenSocketFile = SIOCPROTOPRIVATE;  // SIOCUNIXFILE
  const Fd file(::ioctl(socket.get(), kOpenSocketFile));
  return file.valid() && leads_into("/proc/self/fd/" + std::to_string(file.get()), mounts);
}

bool uses(pid_t pid, const Mounts& mounts, const std::set<std::string>& sockets) {
  const std::string process = "/proc/" + std::to_string(pid) + "/";
  const auto has_link = [&](const std::string& folder, const std::vector<std::string>& names) {
    return std::ranges::any_of(names, [&](const std::string& name) { return leads_into(folder + name, mounts); });
  };
  const auto is_socket_on_mount = [&](const std::string& name) {
    std::error_code ignored;
    return sockets.contains(std::filesystem::read_symlink(process + "fd/" + name, ignored)) &&
           is_bound_in(pid, parse_number<int>(name).value_or(-1), mounts);
  };
  const std::vector<std::string> descriptors = names_in(process + "fd");
  return has_link(process, {"cwd", "root", "exe"}) || has_link(process + "fd/", descriptors) ||
         has_link(process + "map_files/", names_in(process + "map_files")) ||
         (!sockets.empty() && std::ranges::any_of(descriptors, is_socket_on_mount));
}

}  // namespace

std::vector<pid_t> users_of(const Mounts& mounts) {
  const std::set<std::string> sockets = bound_sockets(mounts);
  std::vector<pid_t> users;
  for (const std::string& name : names_in("/proc")) {
    const pid_t pid = parse_number<pid_t>(name).value_or(1);
    if (pid != 1 && pid != ::getpid() && uses(pid, mounts, sockets)) users.push_back(pid);
  }
  return users;
}

}  // namespace hapair::files
