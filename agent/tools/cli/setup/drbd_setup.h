// What `hapair prepare`, `hapair check` and `hapair init` do for pools on DRBD.
#pragma once

#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/setup/check_findings.h"
#include "agent/tools/cli/setup/pair_plan.h"
#include "agent/tools/cli/setup/preparation.h"

namespace hapair::cli {

void plan_drbd(const agent::AgentConfig& config, std::vector<PreparationStep>& steps);
CheckFindings check_drbd(const agent::AgentConfig& config);
// The commands that give new pools their first copy.
std::vector<std::string> first_copy_commands(const PairPlan& plan);

}  // namespace hapair::cli
