// Parses and checks one pool for `hapair init`.
#pragma once

#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

// "nfs, smb, iscsi, nvme"
std::string service_names();
Checked take_service(std::string_view text, PlannedPool& pool);
Taken<std::string> take_lvm(std::string_view text);
Taken<std::string> take_zfs(std::string_view text);
// Refuses a disk, volume group or ZFS pool that an earlier pool of the plan has.
Checked check_storage_is_free(const PlannedPool& pool, const PairPlan& plan);
// Refuses addresses and options that the pool's service cannot use.
Checked check_service(const PlannedPool& pool);
// A pool with a service must name its clients.
Checked check_clients(const PlannedPool& pool);
// "name=pool-a,home=alpha,lvm=vg0/data,directory=/srv/pool-a,ip=192.0.2.10/24,service=nfs,clients=192.0.2.21"
Taken<PlannedPool> take_pool(std::string_view text, const PairPlan& plan);
// The pool's entry in hapair.json.
std::string pool_text(const PairPlan& plan, const PlannedPool& pool);

}  // namespace hapair::cli
