#include "agent/types/files/state_folder.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/os/folders.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

constexpr int kFolderFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

void remove_special_files(const Fd& folder, int depth) {
  for (const std::string& name : names_in("/proc/self/fd/" + std::to_string(folder.get()))) {
    struct stat info{};
    if (::fstatat(folder.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) continue;
    if (S_ISDIR(info.st_mode)) {
      if (depth > 0) remove_special_files(Fd(::openat(folder.get(), name.c_str(), kFolderFlags)), depth - 1);
    } else if (!S_ISREG(info.st_mode)) {
      ::unlinkat(folder.get(), name.c_str(), 0);
    }
  }
}

}  // namespace

std::expected<void, std::string> open_state_folder(const std::string& directory, const std::string& name) {
  constexpr int kDeepestLevel = 8;
  const std::string path = directory + "/" + name;
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return {};
  const Fd folder(::open(path.c_str(), kFolderFlags));
  if (struct stat info{}; ::fstat(folder.get(), &info) != 0 || info.st_uid != ::geteuid())
    return std::unexpected(
        path +
        " must be a folder that belongs to root; run chown -R root on it if it is hapair's, or else move it away");
  lock_state_folder(directory, name, false);
  ::fchmod(folder.get(), 0700);
  remove_special_files(folder, kDeepestLevel);
  return {};
}

void lock_state_folder(const std::string& directory, const std::string& name, bool locked) {
  const Fd folder(::open((directory + "/" + name).c_str(), kFolderFlags));
  int flags = 0;
  if (::ioctl(folder.get(), FS_IOC_GETFLAGS, &flags) != 0 || ((flags & FS_IMMUTABLE_FL) != 0) == locked) return;
  flags ^= FS_IMMUTABLE_FL;
  ::ioctl(folder.get(), FS_IOC_SETFLAGS, &flags);
}

}  // namespace hapair::files
