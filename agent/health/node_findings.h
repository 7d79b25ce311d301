// The problems of one node. The partner's come from the flags in its status page, which are always current, and get
// their details from its NodeReport, which may be late or missing.
#pragma once

#include "agent/health/facts.h"
#include "agent/health/finding.h"

namespace hapair::agent {

// This node's findings. The report has no holds.
control::v1::NodeReport own_report(const control::v1::StatusReply& status, const LocalFacts& facts);
// What the engine and the partner must know of the report's extras: their levels, and the pools that must not move
// here.
NodeFaults extra_faults(const control::v1::StatusReply& status, const control::v1::NodeReport& report);

void check_nodes(const control::v1::StatusReply& status, const HealthFacts& facts, Findings& findings);

}  // namespace hapair::agent
