// Checks that the nodes see the same disks behind the storage that a change adds. Pure.
#pragma once

#include <array>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/node_messages.h"

namespace hapair::cli {

// Returns the problems. A disk that one node lacks is left to the readiness check.
std::vector<std::string> compare_shared_disks(const std::array<std::string, 2>& nodes,
                                              const std::array<NodePlan, 2>& plans);

}  // namespace hapair::cli
