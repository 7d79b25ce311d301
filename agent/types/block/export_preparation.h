// Keeps this node from activating what clients store on exported disks.
#pragma once

#include "agent/types/setup/preparation.h"

namespace hapair::cli {

void plan_exported_disks(const agent::PoolList& pools, Steps& steps);

}  // namespace hapair::cli
