// Whether each node is allowed to take over, and could prove that its partner has stopped.
#pragma once

#include "agent/health/facts.h"
#include "agent/health/finding.h"

namespace hapair::agent {

void check_takeovers(const control::v1::StatusReply& status, const HealthFacts& facts, Findings& findings);
// A claim needs a majority of the mailbox disks. Only this node knows whether it has one.
void check_own_mailbox(const control::v1::StatusReply& status, const LocalFacts& facts, Findings& findings);
// The pair is set up for leases, and this node offers none until its watchdog is tested.
bool lacks_watchdog_test(const control::v1::StatusReply& status);

}  // namespace hapair::agent
