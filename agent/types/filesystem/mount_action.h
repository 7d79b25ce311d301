// The actions of ocf:hapair:filesystem, which mounts a pool's disk. See docs/resources.md.
#pragma once

#include <string>
#include "agent/types/files/ocf_result.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

OcfResult run_mount_action(const std::string& action, const Settings& settings);

}  // namespace hapair::files
