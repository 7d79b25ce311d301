// `hapair check` of one file, on this node.
#pragma once

#include <string>

#include <vector>
#include "agent/rules/config_rules.h"
#include "agent/tools/cli/setup/reservation_check.h"
#include "agent/tools/client/contact.h"
#include "agent/types/served_storage.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

struct NodeCheck {
  CheckFindings found;
  ReservationCheck reservations;
  std::vector<agent::ServedStorage::SharedDisk> shared_disks;
};
struct NodeCheckOptions {
  std::vector<std::string> expected_files{};  // password files that are about to be installed
  bool only_problems = false;                 // leaves out the slow checks that can only warn
  agent::Repairs repairs = agent::Repairs::by_prepare;
  bool pair_existed = false;  // although this node may be new
};
// False on a node where hapaird has never run.
bool has_state_file(const agent::AgentConfig& config);
// The rules of agent/rules, and all that needs this node's programs. Only the key is not checked.
NodeCheck check_node(const agent::AgentConfig& config, const NodeCheckOptions& options = {});

Exit check(const Common& common, const std::string& file);

}  // namespace hapair::cli
