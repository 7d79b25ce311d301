#include "agent/types/filesystem/mount_users.h"

#include <fcntl.h>
#include <linux/kcmp.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/changes.h"
#include "agent/types/files/settings.h"
#include "agent/types/filesystem/mount_id.h"

namespace hapair::files {
namespace {

std::string link_text(const std::string& link) {
  std::error_code ignored;
  return std::filesystem::read_symlink(link, ignored);
}

// Opens the file that a Unix socket is bound to. The socket's name would prove nothing, because its owner chooses that.
Fd bound_file(pid_t pid, const std::string& descriptor) {
  constexpr std::size_t kNameBytes = 32;
  const std::string link = "/proc/" + std::to_string(pid) + "/fd/" + descriptor;
  std::array<char, kNameBytes + 1> protocol{};
  if (link_text(link).starts_with("socket:"))
    ::getxattr(link.c_str(), "system.sockprotoname", protocol.data(), kNameBytes);
  if (!std::string_view(protocol.data()).starts_with("UNIX")) return {};
  const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  const Fd socket(
      static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), parse_number<int>(descriptor).value_or(-1), 0)));
  int domain = AF_UNSPEC;  // the owner may have replaced the descriptor meanwhile
  socklen_t size = sizeof domain;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_DOMAIN, &domain, &size);
  constexpr unsigned long kOpenSocketFile = SIOCPROTOPRIVATE;  // SIOCUNIXFILE
  return Fd(domain == AF_UNIX ? ::ioctl(socket.get(), kOpenSocketFile) : -1);
}

struct UserSearch {
  const std::vector<agent::MountEntry>& mounts;
  const std::string& number;

  // The path alone is not enough, because a container may have another file system there. A service with private
  // folders has its own copy of the mount, with another ID.
  [[nodiscard]] bool leads_in(const std::string& link) const {
    struct statx info{};
    if (::statx(AT_FDCWD, link.c_str(), AT_STATX_DONT_SYNC, STATX_MNT_ID, &info) != 0) {
      const auto id = errno == EIO ? mount_id_of(Fd(::open(link.c_str(), O_PATH | O_CLOEXEC))) : std::nullopt;
      return id && std::ranges::count(mounts, *id, &agent::MountEntry::id) > 0;
    }
    const std::string found = std::to_string(info.stx_dev_major) + ":" + std::to_string(info.stx_dev_minor);
    return found == number || std::ranges::any_of(mounts, [&](const agent::MountEntry& mount) {
             return mount.id == info.stx_mnt_id || (mount.number == found && lies_in(link_text(link), mount.point));
           });
  }

  // A thread can have its own folders and descriptors, and can outlive the first thread.
  [[nodiscard]] bool thread_uses(pid_t pid, pid_t thread) const {
    const std::string top = "/proc/" + std::to_string(thread) + "/";
    const auto has_link = [this](const std::string& folder, const std::vector<std::string>& names) {
      return std::ranges::any_of(names, [&](const std::string& name) { return leads_in(folder + name); });
    };
    const auto own_links = [&](int kind, const char* folder) {
      const bool shared = thread != pid && ::syscall(SYS_kcmp, pid, thread, kind, 0, 0) == 0;
      return shared ? std::vector<std::string>() : names_in(top + folder);
    };
    const std::vector<std::string> descriptors = own_links(KCMP_FILES, "fd");
    return has_link(top, {"cwd", "root", "exe"}) || has_link(top + "fd/", descriptors) ||
           has_link(top + "map_files/", own_links(KCMP_VM, "map_files")) ||
           std::ranges::any_of(descriptors, [&](const std::string& name) {
             const Fd file = bound_file(thread, name);
             return file.valid() && leads_in("/proc/self/fd/" + std::to_string(file.get()));
           });
  }
};

}  // namespace

std::set<pid_t> users_of(const std::vector<agent::MountEntry>& mounts, const std::string& number) {
  const UserSearch search{mounts, number};
  const std::string own_program = link_text("/proc/self/exe");
  std::set<pid_t> users;
  for (const std::string& name : names_in("/proc")) {
    const pid_t pid = parse_number<pid_t>(name).value_or(1);
    // The stop of another pool may be searching a container whose root is on this one.
    if (pid == 1 || (link_text("/proc/" + name + "/exe") == own_program && runs_as_root(pid))) continue;
    if (std::ranges::any_of(names_in("/proc/" + name + "/task"), [&](const std::string& thread) {
          return search.thread_uses(pid, parse_number<pid_t>(thread).value_or(pid));
        }))
      users.insert(pid);
  }
  return users;
}

bool runs_as_root(pid_t pid) {
  const std::string process = "/proc/" + std::to_string(pid);
  return content_of(process + "/status").contains("\nUid:\t0\t") &&
         link_text(process + "/ns/user") == link_text("/proc/self/ns/user");
}

bool Eviction::signal(const std::set<pid_t>& processes) {
  constexpr Duration kGrace = std::chrono::seconds(3);
  if (asked_.empty()) kill_at_ = clock_.now() + kGrace;
  const std::size_t known = asked_.size();
  for (const pid_t pid : processes) {
    if (asked_.insert(pid).second || grace_is_over()) ::kill(pid, grace_is_over() ? SIGKILL : SIGTERM);
  }
  return asked_.size() > known;
}

bool Eviction::is_in_progress() const {
  return std::ranges::any_of(asked_, [](pid_t pid) {
    const std::string threads = "/proc/" + std::to_string(pid) + "/task/";
    return std::ranges::any_of(names_in(threads), [&](const std::string& thread) {
      const std::string status = content_of(threads + thread + "/status");
      return !status.empty() && !status.contains("\nVmSize:") && !status.contains("\nState:\tZ");
    });
  });
}

}  // namespace hapair::files
