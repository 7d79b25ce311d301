// The one summary of the pair, which `status`, `health`, the dashboard and the metrics all show. It is derived from
// what hapaird already knows, and runs no check.
#pragma once

#include "agent/health/facts.h"
#include "proto/control.pb.h"

namespace hapair::agent {

control::v1::Health assess_health(const control::v1::StatusReply& status, const HealthFacts& facts);

}  // namespace hapair::agent
