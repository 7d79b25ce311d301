// The folder on which a pool is mounted.
#pragma once

#include <string>

namespace hapair::files {

// Follows the links in an absolute path, even if their targets are missing or have shut down.
std::string real_mount_point(const std::string& directory);

// Replaces an unmounted folder with an equal one, so that the kernel detaches what other namespaces have mounted on it.
// It does nothing if another account can rename the folder.
void renew_mount_point(const std::string& point);

}  // namespace hapair::files
