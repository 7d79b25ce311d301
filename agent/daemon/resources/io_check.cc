#include "agent/daemon/resources/io_check.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <optional>
#include <sstream>

#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

bool is_storage_error(int error) {
  constexpr std::array kErrors{EIO, ENXIO, ENODEV, ESTALE, ENOTCONN, EUCLEAN, EREMOTEIO, ENOLINK, ETIMEDOUT, EBADE};
  return std::ranges::count(kErrors, error) > 0;
}

struct Mount {
  std::string options;
  std::string type;
  std::string source;
  std::string super_options;
};

// See proc(5) for the fields of mountinfo.
std::optional<Mount> mount_of(const Fd& fd) {
  struct statx found{};
  if (::statx(fd.get(), "", AT_EMPTY_PATH, STATX_MNT_ID, &found) != 0 || (found.stx_mask & STATX_MNT_ID) == 0)
    return std::nullopt;
  std::ifstream table("/proc/self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields(line);
    std::uint64_t id = 0;
    std::string skipped;
    Mount mount;
    fields >> id >> skipped >> skipped >> skipped >> skipped >> mount.options;
    if (id != found.stx_mnt_id) continue;
    while (fields >> skipped && skipped != "-") continue;
    fields >> mount.type >> mount.source >> mount.super_options;
    return mount;
  }
  return std::nullopt;
}

// Detects a switch to read-only after an error. That changes only the superblock; a remount also changes the mount.
bool forced_read_only(const Fd& fd, const Mount& mount) {
  const bool super_read_only = mount.super_options.starts_with("ro") || mount.super_options.contains(",emergency_ro");
  if (!mount.options.starts_with("rw") || !super_read_only) return false;
  // A remount through another mount point looks the same. On ext4, fsync fails only after an error.
  return mount.type == "btrfs" || (::fsync(fd.get()) != 0 && (errno == EROFS || errno == EIO));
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
  const std::optional<Mount> mount = answers ? mount_of(fd) : std::nullopt;
  if (!mount) return {};
  if (forced_read_only(fd, *mount))
    return std::unexpected("the file system at " + directory + " became read-only after an error");
  return read_device(mount->source, st.st_dev);
}

}  // namespace hapair::agent
