// The resources that serve a planned pool: its storage, its service and its address. Pure.
#pragma once

#include <string>

#include "agent/cli/setup/pair_plan.h"

namespace hapair::cli {

// The volume group or ZFS pool of "NAME/VOLUME".
inline std::string container_of(const std::string& volume) { return volume.substr(0, volume.find('/')); }
// The pool's entry in hapair.json. `pool` is an element of `plan.pools`.
std::string pool_text(const PairPlan& plan, const PlannedPool& pool);
// The command that connects a Linux client; empty without a service.
std::string client_command(const PairPlan& plan, const PlannedPool& pool);

}  // namespace hapair::cli
