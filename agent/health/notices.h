// What is worth knowing about this node, but does not change the pair's health.
#pragma once

#include "agent/health/finding.h"

namespace hapair::agent {

Findings notices_of(const control::v1::StatusReply& status);

}  // namespace hapair::agent
