#include "agent/types/filesystem/loop_images.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/swap.h>
#include <fstream>
#include "agent/types/files/settings.h"
#include "agent/types/filesystem/mount_copies.h"
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

// The path may be that of another mount namespace, so the kernel must confirm the file system.
bool has_image_on(const agent::BlockDevice& loop, const agent::MountEntry& mount) {
  if (!lies_in(loop.attribute("loop/backing_file"), mount.point)) return false;
  loop_info64 image{};
  struct stat root{};
  const Fd device(::open(loop.display_name().c_str(), O_RDONLY | O_CLOEXEC));
  return ::ioctl(device.get(), LOOP_GET_STATUS64, &image) == 0 && ::stat(mount.point.c_str(), &root) == 0 &&
         image.lo_device == root.st_dev;
}

}  // namespace

void release_loop_images(const agent::MountEntry& busy, Eviction& eviction) {
  for (const agent::BlockDevice& device : agent::BlockDevice::all()) {
    const agent::BlockDevice loop = device.whole_disk().value_or(device);
    if (!has_image_on(loop, busy)) continue;
    for (const agent::MountEntry& mount : agent::read_mount_table()) {
      if (mount.device() == device && ::umount2(mount.point.c_str(), UMOUNT_NOFOLLOW) != 0)
        eviction.signal(users_of({mount}, mount.number));
    }
    MountCopies(device.display_name(), "", {}).free_disk(eviction);
    // While it is open, the kernel defers this until the last close.
    ::ioctl(Fd(::open(loop.display_name().c_str(), O_RDONLY | O_CLOEXEC)).get(), LOOP_CLR_FD, 0);
  }
}

void release_swap_files(const agent::MountEntry& busy) {
  std::ifstream table("/proc/swaps");
  for (std::string line; std::getline(table, line);) {
    const std::string path = agent::unescaped_field(std::string_view(line).substr(0, line.find_first_of(" \t")));
    if (lies_in(path, busy.point)) ::swapoff(path.c_str());
  }
}

}  // namespace hapair::files
