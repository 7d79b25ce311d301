// Grows a volume group into its disks.
#pragma once

#include "agent/types/setup/growth.h"
#include "agent/types/setup/plan_text.h"

namespace hapair::cli {

// If the pool uses one linear volume, that gets the new space. What was free before stays free, for snapshots.
Checked grow_volume_group(const std::string& group, Growth& growth);

}  // namespace hapair::cli
