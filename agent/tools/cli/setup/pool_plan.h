// Parses and checks one pool for `hapair init`.
#pragma once

#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

Taken<PoolService> take_service(std::string_view text);
Taken<std::string> take_lvm(std::string_view text);
Taken<std::string> take_zfs(std::string_view text);
// Refuses a disk, volume group or ZFS pool that an earlier pool of the plan has.
std::expected<void, std::string> check_storage_is_free(const PlannedPool& pool, const PairPlan& plan);
// Refuses a service address that the pool's service cannot use.
std::expected<void, std::string> check_service_address(const PlannedPool& pool);
// "name=pool-a,home=alpha,lvm=vg0/data,directory=/srv/pool-a,ip=192.0.2.10/24,service=nfs"
Taken<PlannedPool> take_pool(std::string_view text, const PairPlan& plan);

}  // namespace hapair::cli
