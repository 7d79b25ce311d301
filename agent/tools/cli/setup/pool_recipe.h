// The resources that serve a planned pool: its storage, its service and its address. Pure.
#pragma once

#include <string>

#include "agent/config/pool_config.h"
#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

// The volume group or ZFS pool of "NAME/VOLUME".
inline std::string container_of(const std::string& volume) { return volume.substr(0, volume.find('/')); }
// The pool's entry in hapair.json. `pool` is an element of `plan.pools`.
std::string pool_text(const PairPlan& plan, const PlannedPool& pool);
// Takes the name and the serial number of the pool's target from `old`, unless the operator has given them.
void keep_identity(const agent::PoolConfig& old, PlannedPool& pool);

// The number in "/dev/drbd0". Empty for any other path.
std::string drbd_minor_of(const std::string& device);

}  // namespace hapair::cli
