#include "agent/storage/thaw.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "ccm/base/fd.h"

namespace hapair::agent {

void thaw(const std::string& mount_point) {
  constexpr unsigned long kThaw = _IOWR('X', 120, int);  // FITHAW, whose header conflicts with <sys/mount.h>
  const Fd folder(::open(mount_point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct statx found{};
  if (::statx(folder.get(), "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &found) == 0 &&
      (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
    ::ioctl(folder.get(), kThaw, 0);
}

}  // namespace hapair::agent
