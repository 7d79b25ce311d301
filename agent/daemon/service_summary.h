// What each pool offers to clients, for the status.
#pragma once

#include <vector>
#include "agent/daemon/connection_mirror.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// Each has `service`, `addresses` and `clients`.
std::vector<control::v1::PoolSummary> describe_services(const std::vector<PoolConfig>& pools,
                                                        const ConnectionMirror& connections);
void describe_clients(const std::vector<PoolConfig>& pools, const ConnectionMirror& connections,
                      control::v1::Health& health);

}  // namespace hapair::agent
