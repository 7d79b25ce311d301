#include "agent/daemon/resources/io_check.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>

#include "agent/storage/mount_table.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

bool is_storage_error(int error) {
  constexpr std::array kErrors{EIO, ENXIO, ENODEV, ESTALE, ENOTCONN, EUCLEAN, EREMOTEIO, ENOLINK, ETIMEDOUT, EBADE};
  return std::ranges::count(kErrors, error) > 0;
}

std::optional<MountEntry> mount_of(const Fd& fd) {
  struct statx found{};
  if (::statx(fd.get(), "", AT_EMPTY_PATH, STATX_MNT_ID, &found) != 0 || (found.stx_mask & STATX_MNT_ID) == 0)
    return std::nullopt;
  for (MountEntry& mount : read_mount_table()) {
    if (mount.id == found.stx_mnt_id) return std::move(mount);
  }
  return std::nullopt;
}

// Detects a switch to read-only after an error. That changes only the superblock; a remount also changes the mount.
bool forced_read_only(const Fd& fd, const MountEntry& mount) {
  const bool super_read_only = mount.super_options.starts_with("ro") || mount.super_options.contains(",emergency_ro");
  if (!mount.options.starts_with("rw") || !super_read_only) return false;
  // A remount through another mount point looks the same. On ext4, fsync fails only after an error.
  return mount.type == "btrfs" || (::fsync(fd.get()) != 0 && (errno == EROFS || errno == EIO));
}

// On Linux 6.1, an ext4 that has aborted its journal still shows "rw". Removing an attribute that does not exist
// changes nothing, but needs the journal. It would wait for a frozen file system, so it is tried only after an error.
bool has_aborted(const Fd& fd, const MountEntry& mount) {
  constexpr std::size_t kLargestBytes = 32;
  const std::optional<BlockDevice> device = mount.type.starts_with("ext") ? mount.device() : std::nullopt;
  if (!device || !mount.options.starts_with("rw") || !mount.super_options.starts_with("rw")) return false;
  const auto errors = read_file("/sys/fs/ext4/" + device->kernel_name() + "/errors_count", kLargestBytes);
  return errors && *errors != "0\n" && ::fremovexattr(fd.get(), "trusted.hapair.absent") != 0 && errno == EROFS;
}

// Reads the device directly, because an idle file system answers from its cache even if its disk is gone.
std::expected<void, std::string> read_device(const std::string& device, dev_t number) {
  struct stat st{};
  // Skip a file system that has its own device number. It may have several disks, and survive the loss of one.
  if (::stat(device.c_str(), &st) != 0 || !S_ISBLK(st.st_mode) || st.st_rdev != number) return {};
  constexpr std::size_t kBlockBytes = 4096;
  alignas(kBlockBytes) std::array<char, kBlockBytes> block{};
  const Fd fd(::open(device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
  const ssize_t got = fd.valid() ? ::pread(fd.get(), block.data(), block.size(), 0) : -1;
  if (got == 0) return std::unexpected(device + " has lost its contents");
  if (got < 0 && is_storage_error(errno)) return std::unexpected(errno_text(device + " cannot be read"));
  return {};
}

}  // namespace

std::expected<void, std::string> check_io(const std::string& directory) {
  const Fd fd(::open(directory.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat st{};
  struct statvfs space{};
  // ext4 still answers stat after a shutdown, but not a request for an attribute.
  const bool answers = fd.valid() && ::fstat(fd.get(), &st) == 0 && ::fstatvfs(fd.get(), &space) == 0 &&
                       (::fgetxattr(fd.get(), "user.hapair", nullptr, 0) >= 0 || !is_storage_error(errno));
  if (!answers && is_storage_error(errno))
    return std::unexpected(errno_text("the file system at " + directory + " has failed"));
  const std::optional<MountEntry> mount = answers ? mount_of(fd) : std::nullopt;
  if (!mount) return {};
  if (forced_read_only(fd, *mount) || has_aborted(fd, *mount))
    return std::unexpected("the file system at " + directory + " became read-only after an error");
  return read_device(mount->source, st.st_dev);
}

}  // namespace hapair::agent
