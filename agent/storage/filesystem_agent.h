// Corrects the parameters of ocf:heartbeat:Filesystem for two faults of that agent in Debian 12 and 13.
//
//  - Debian 13's agent compares the mounted device with the one that `device` leads to now. If a link has moved to
//    another path of the disk, a monitor fails, and a stop does not unmount. So hapair passes the mounted device.
//  - A stop also unmounts everything whose line in the mount table matches the device's name, such as /dev/sdb10 for
//    /dev/sdb1, and kills its users. The agent skips that search for a bind mount, so hapair passes options=bind.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "agent/config/pool_config.h"
#include "agent/core/model/model.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

// The parameters to replace for this action. `recorded` has the IDs of the devices that `device` has led to since the
// pool started.
ParameterList filesystem_corrections(const ResourceConfig& resource, ResourceAction action,
                                     const std::set<std::string>& recorded, const std::vector<PoolConfig>& pools);

}  // namespace hapair::agent
