// Whether each pool is served.
#pragma once

#include "agent/health/facts.h"
#include "agent/health/finding.h"

namespace hapair::agent {

// Adds a summary of each pool to `health`. `findings` must have those of the nodes, which show a recovery.
void check_services(const control::v1::StatusReply& status, const HealthFacts& facts, Findings& findings,
                    control::v1::Health& health);
// "pool-a is not served"; empty if every pool is served or stopped.
std::string service_sentence(const control::v1::Health& health);

}  // namespace hapair::agent
