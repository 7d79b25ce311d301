// What `hapair init`, `hapair pool add` and `hapair drbd` need to know about pools on DRBD.
#pragma once

#include <string>
#include <vector>
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {

// Sets the pool's device, if it has drbd=.
Checked plan_drbd_device(int minor, PlannedPool& pool);
// The minor for a pool that is added to `pools`.
int drbd_minor_for(const agent::PoolList& pools, const std::string& name, int lowest);
// The commands that give new pools their first copy.
std::vector<std::string> first_copy_commands(const std::vector<PlannedPool>& pools);

}  // namespace hapair::cli
