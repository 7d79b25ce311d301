#include "agent/daemon/control/control_rights.h"

#include <endian.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/socket.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr uid_t kNobodyLoggedIn = static_cast<uid_t>(-1);
constexpr std::size_t kMaxPasswdBytes = 1U << 20;

bool in_group(int fd, gid_t own_group, gid_t wanted) {
  if (own_group == wanted) return true;
  std::array<gid_t, 1024> groups{};
  socklen_t bytes = sizeof groups;
  if (::getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups.data(), &bytes) != 0) return false;
  const auto end = groups.begin() + bytes / sizeof(gid_t);
  return std::find(groups.begin(), end, wanted) != end;
}

// Reads only the local file, because a directory service could block the loop.
std::string name_of(uid_t uid) {
  const auto users = read_file("/etc/passwd", kMaxPasswdBytes);
  const std::string number = ":" + std::to_string(uid) + ":";
  std::string_view rest = users ? std::string_view(*users) : std::string_view();
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    const std::size_t name = line.find(':');
    const std::size_t password = line.find(':', name + 1);
    if (password != std::string_view::npos && line.substr(password).starts_with(number))
      return std::string(line.substr(0, name));
  }
  return "";
}

// The process's login UID, which su and sudo do not change.
uid_t logged_in_as(pid_t pid) {
  return parse_number<uid_t>(value_in("/proc/" + std::to_string(pid) + "/loginuid")).value_or(kNobodyLoggedIn);
}

std::string who_is(const ucred& peer) {
  const std::string pid = "pid " + std::to_string(peer.pid) + ")";
  const auto name_or_number = [](uid_t uid) {
    const std::string name = name_of(uid);
    return name.empty() ? "uid " + std::to_string(uid) : name;
  };
  if (peer.uid != 0) {
    const std::string name = name_of(peer.uid);
    return name.empty() ? "uid " + std::to_string(peer.uid) + " (" + pid
                        : name + " (uid " + std::to_string(peer.uid) + ", " + pid;
  }
  const uid_t login = logged_in_as(peer.pid);
  const bool another = login != 0 && login != kNobodyLoggedIn;
  return "root" + (another ? " for " + name_or_number(login) : "") + " (" + pid;
}

}  // namespace

std::optional<gid_t> group_named(const std::string& name) {
  const group* entry = name.empty() ? nullptr : ::getgrnam(name.c_str());
  return entry == nullptr ? std::nullopt : std::optional<gid_t>(entry->gr_gid);
}

ControlPeer peer_of(int fd, std::optional<gid_t> acting) {
  ucred credentials{};
  socklen_t bytes = sizeof credentials;
  if (::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &bytes) != 0) return {false, "unknown user"};
  const bool root = credentials.uid == 0;
  const std::string name = who_is(credentials);
  return {.may_act = root || (acting && in_group(fd, credentials.gid, *acting)),
          .name = name,
          .is_root = root,
          .account = name.substr(0, name.find(" ("))};
}

std::expected<void, std::string> open_to(const std::string& path, gid_t group) {
  constexpr std::uint16_t kReadWrite = ACL_READ | ACL_WRITE;
  struct List {
    posix_acl_xattr_header header;
    std::array<posix_acl_xattr_entry, 5> entries;  // sorted by tag, as the kernel requires
  };
  const auto entry = [](int tag, std::uint16_t rights,
                        std::uint32_t id = static_cast<std::uint32_t>(ACL_UNDEFINED_ID)) {
    return posix_acl_xattr_entry{htole16(static_cast<std::uint16_t>(tag)), htole16(rights), htole32(id)};
  };
  const List list{{htole32(POSIX_ACL_XATTR_VERSION)},
                  {entry(ACL_USER_OBJ, kReadWrite), entry(ACL_GROUP_OBJ, kReadWrite),
                   entry(ACL_GROUP, kReadWrite, group), entry(ACL_MASK, kReadWrite), entry(ACL_OTHER, 0)}};
  if (::setxattr(path.c_str(), "system.posix_acl_access", &list, sizeof list, 0) == 0) return {};
  return std::unexpected(errno_text(path + " does not support access control lists"));
}

}  // namespace hapair::agent
