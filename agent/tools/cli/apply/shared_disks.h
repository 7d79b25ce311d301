// Checks that the nodes see one disk behind each path that a change adds. Pure.
#pragma once

#include <array>
#include <string>
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

// A disk that one node lacks is left to the readiness check.
CheckFindings compare_shared_disks(const std::array<std::string, 2>& nodes, const std::array<NodePlan, 2>& plans);

}  // namespace hapair::cli
