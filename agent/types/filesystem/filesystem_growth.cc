#include "agent/types/filesystem/filesystem_growth.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include "agent/storage/resolver.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

struct statvfs space_of(const Fd& folder) {
  struct statvfs space{};
  ::fstatvfs(folder.get(), &space);
  return space;
}

// resize2fs would change the disk directly if it had been unmounted meanwhile. The kernel refuses to shrink.
Checked grow_ext4(const Fd& folder, const agent::BlockDevice& device) {
  constexpr auto kResizeRequest = _IOW('f', 16, std::uint64_t);  // EXT4_IOC_RESIZE_FS
  struct stat info{};
  const std::uint64_t block_bytes = space_of(folder).f_bsize;
  if (::fstat(folder.get(), &info) != 0 || info.st_dev != device.number() || block_bytes == 0)
    return std::unexpected(device.display_name() + " is no longer mounted");
  std::uint64_t blocks = device_bytes(device.display_name()) / block_bytes;
  const std::string action = "growing the file system on " + device.display_name();
  if (::ioctl(folder.get(), kResizeRequest, &blocks) == 0) return {};
  return std::unexpected(errno_text(action));
}

}  // namespace

Checked grow_file_system(const std::string& directory, Growth& growth) {
  agent::Resolver resolver;
  const Fd folder(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const agent::MountEntry* mount = resolver.mount_at(directory);
  if (!folder.valid() || mount == nullptr) return std::unexpected(directory + " is not mounted on this node");
  const auto device = mount->device();
  if (!device) return {};
  const struct statvfs before = space_of(folder);
  if (mount->type == "xfs") {
    if (const auto done = words_from({"xfs_growfs", mount->point}); !done) return std::unexpected(done.error());
  } else if (mount->type == "ext4" || mount->type == "ext3") {
    if (Checked done = grow_ext4(folder, *device); !done) return done;
  } else {
    growth.advice.push_back("Grow the " + mount->type + " file system at " + directory + " with its own tools.");
  }
  growth.record(directory, before.f_blocks * before.f_frsize, space_of(folder).f_blocks * before.f_frsize);
  return {};
}

}  // namespace hapair::cli
