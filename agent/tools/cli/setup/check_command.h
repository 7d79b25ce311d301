// `hapair check` of one file, on this node.
#pragma once

#include <string>

#include <vector>
#include "agent/tools/cli/setup/reservation_check.h"
#include "agent/tools/client/contact.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

struct NodeCheck {
  CheckFindings found;
  ReservationCheck reservations;
};
// Everything but the key. `expected_files` are password files that are about to be installed.
NodeCheck check_node(const agent::AgentConfig& config, const std::vector<std::string>& expected_files = {});

Exit check(const Common& common, const std::string& file);

}  // namespace hapair::cli
