#include "agent/types/filesystem/mount_point.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/limits.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <sstream>
#include "agent/base/os/folders.h"
#include "agent/types/files/changes.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

using std::filesystem::path;

bool only_root_can_rename(const path& folder) {
  for (path each = folder; each.has_relative_path(); each = each.parent_path()) {
    struct stat own{};
    struct stat above{};
    if (::lstat(each.c_str(), &own) != 0 || ::lstat(each.parent_path().c_str(), &above) != 0) return false;
    const bool sticks = (above.st_mode & S_ISVTX) != 0 && own.st_uid == 0;
    if (!S_ISDIR(own.st_mode) || above.st_uid != 0 || ((above.st_mode & (S_IWGRP | S_IWOTH)) != 0 && !sticks))
      return false;
  }
  return true;
}

// Includes ACLs and security labels.
bool copy_attributes(const Fd& from, const Fd& to) {
  std::string list(XATTR_LIST_MAX, '\0');
  list.resize(static_cast<std::size_t>(std::max<ssize_t>(0, ::flistxattr(from.get(), list.data(), list.size()))));
  std::istringstream names(list);
  std::string value(XATTR_SIZE_MAX, '\0');
  for (std::string name; std::getline(names, name, '\0');) {
    const ssize_t size = ::fgetxattr(from.get(), name.c_str(), value.data(), value.size());
    if (size < 0 || ::fsetxattr(to.get(), name.c_str(), value.data(), static_cast<std::size_t>(size), 0) != 0)
      return false;
  }
  struct stat info{};
  return ::fstat(from.get(), &info) == 0 && ::fchown(to.get(), info.st_uid, info.st_gid) == 0 &&
         ::fchmod(to.get(), info.st_mode & ALLPERMS) == 0;
}

void move_entries(const path& from, const path& to) {
  for (const std::string& name : names_in(from))
    ::renameat2(AT_FDCWD, (from / name).c_str(), AT_FDCWD, (to / name).c_str(), RENAME_NOREPLACE);
}

// Administrators set this flag, so that nothing is written there while the pool is away. Returns the earlier value.
bool set_immutable(const Fd& folder, bool wanted) {
  int flags = 0;
  ::ioctl(folder.get(), FS_IOC_GETFLAGS, &flags);
  const bool before = (flags & FS_IMMUTABLE_FL) != 0;
  flags ^= FS_IMMUTABLE_FL;
  if (before != wanted) ::ioctl(folder.get(), FS_IOC_SETFLAGS, &flags);
  return before;
}

}  // namespace

std::string real_mount_point(const std::string& directory) {
  constexpr int kMostLinks = 40;
  const path given = directory;
  std::deque<path> rest(given.begin(), given.end());
  path real;
  for (int links = 0; !rest.empty();) {
    const path name = rest.front();
    rest.pop_front();
    if (name.empty() || name == ".") continue;
    const path next = name == ".." ? real.parent_path() : real / name;
    std::error_code no_link;
    const path target = std::filesystem::read_symlink(next, no_link);
    if (no_link || ++links > kMostLinks) {
      real = next;
    } else {
      rest.insert(rest.begin(), target.begin(), target.end());
    }
  }
  return real;
}

void renew_mount_point(const std::string& point) {
  std::string twin = point + ".hapair-XXXXXX";
  if (!only_root_can_rename(point) || is_mount_point(point) || ::mkdtemp(twin.data()) == nullptr) return;
  const Fd old(::open(point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const Fd fresh(::open(twin.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const bool immutable = set_immutable(old, false);
  move_entries(point, twin);
  const bool replaced = copy_attributes(old, fresh) && ::rename(twin.c_str(), point.c_str()) == 0;
  if (!replaced) {
    move_entries(twin, point);
    ::rmdir(twin.c_str());
  }
  set_immutable(replaced ? fresh : old, immutable);
}

}  // namespace hapair::files
