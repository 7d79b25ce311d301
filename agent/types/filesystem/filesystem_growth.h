// Grows a mounted file system into its device.
#pragma once

#include "agent/types/setup/growth.h"
#include "agent/types/setup/plan_text.h"

namespace hapair::cli {

// It acts only through the mount, so it cannot write to a disk that has moved to the partner.
Checked grow_file_system(const std::string& directory, Growth& growth);

}  // namespace hapair::cli
