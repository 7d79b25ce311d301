// The health of replicated pools.
#pragma once

#include <string>
#include "agent/health/finding.h"
#include "proto/control.pb.h"

namespace hapair::agent {

void check_replication(const control::v1::StatusReply& status, Findings& findings);
// A few words for a table. Empty for a pool on shared disks.
std::string replication_summary(const control::v1::PoolStatus& pool);

}  // namespace hapair::agent
