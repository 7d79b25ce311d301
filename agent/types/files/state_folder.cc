#include "agent/types/files/state_folder.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
// After sys/mount.h, which has some of the same names.
#include <linux/fs.h>

#include "agent/base/os/folders.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

constexpr int kFolderFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
constexpr unsigned long kConfined = MS_NOSYMFOLLOW | MS_NODEV | MS_NOSUID | MS_NOEXEC;
constexpr std::size_t kReserveBytes = std::size_t{1} << 20U;
constexpr const char* kInMemoryMark = "/run/hapair/state-in-memory";
constexpr const char* kConfinedMark = "/run/hapair/confined";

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

// Does nothing on a file system without the immutable flag.
void lock_state_folder(const std::string& directory, const std::string& name, bool locked) {
  const Fd folder(::open((directory + "/" + name).c_str(), kFolderFlags));
  int flags = 0;
  if (::ioctl(folder.get(), FS_IOC_GETFLAGS, &flags) != 0 || ((flags & FS_IMMUTABLE_FL) != 0) == locked) return;
  flags ^= FS_IMMUTABLE_FL;
  ::ioctl(folder.get(), FS_IOC_SETFLAGS, &flags);
}

// Creates the folder if there is room, and unlocks it. Removes links, pipes and devices from it.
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

bool has_room(const std::string& directory, std::size_t bytes) {
  struct statvfs info{};
  return ::statvfs(directory.c_str(), &info) == 0 && info.f_bfree * info.f_frsize >= bytes;
}

bool spend_reserve(const std::string& directory, const std::string& reserve) {
  ::unlink(reserve.c_str());
  ::syncfs(Fd(::open(directory.c_str(), O_RDONLY | O_CLOEXEC)).get());
  return has_room(directory, kReserveBytes / 2);
}

// The bytes are random, so that they cannot be compressed.
void refill_reserve(const std::string& directory, const std::string& reserve) {
  if (path_exists(reserve) || !has_room(directory, 2 * kReserveBytes)) return;
  std::string bytes(kReserveBytes, '\0');
  Changes changes;
  if (::getrandom(bytes.data(), bytes.size(), 0) > 0) changes.write(reserve, bytes);
  if (!changes.ok()) ::unlink(reserve.c_str());
}

}  // namespace

// The reserve gives the state room on a full file system. That is not enough at a ZFS quota.
void mount_state(const ServerPlaces& places, const std::vector<std::string>& folders, Changes& changes) {
  const std::string top = places.memory + "/top";
  const std::string folder = top + "/" + places.state_name();
  changes.make_folder(top);
  changes.make_folder(places.state);
  changes.bind(places.directory, top);
  changes.restrict(top, kConfined);
  if (changes.ok()) changes.check(open_state_folder(places.directory, places.state_name()));
  if (!changes.ok()) return;
  if (has_room(top, kReserveBytes / 2) || spend_reserve(top, folder + "/reserve")) {
    changes.make_folder(folder + "/state");
    changes.bind(folder + "/state", places.state);
  } else {
    changes.mount("tmpfs", places.state, kConfined, "mode=755");
    if (path_exists(folder + "/state")) changes.run({"cp", "-a", folder + "/state/.", places.state});
    changes.write(kInMemoryMark, "");
  }
  changes.make_folder(places.state + "/names");
  for (const std::string& name : folders) changes.make_folder(places.state + "/" + name);
  refill_reserve(top, folder + "/reserve");
  changes.check(::umount2(top.c_str(), MNT_DETACH), "unmount " + top);
  confine_state(places, changes);
}

bool is_state_in_memory() { return path_exists(kInMemoryMark); }

void confine_state(const ServerPlaces& places, Changes& changes) {
  if (!changes.ok() || path_exists(kConfinedMark)) return;
  changes.restrict(places.state, kConfined);
  lock_state_folder(places.directory, places.state_name(), true);
  if (places.kind == "nfs") changes.restrict(places.directory, MS_NOSYMFOLLOW);
  changes.write(kConfinedMark, "");
}

void unlock_state(const ServerPlaces& places) { lock_state_folder(places.directory, places.state_name(), false); }

}  // namespace hapair::files
