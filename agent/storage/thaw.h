// Ends a freeze that a backup has left behind. Until then, a process that writes there cannot be stopped, and an
// unmount does not release the disk.
#pragma once

#include <string>

namespace hapair::agent {

// Does nothing unless a frozen file system is mounted exactly there.
void thaw(const std::string& mount_point);

}  // namespace hapair::agent
