#include "agent/tools/cli/setup/pool_checks.h"

#include <fmt/core.h>
#include "agent/base/os/run_to_end.h"
#include "agent/health/readiness/readiness_call.h"

namespace hapair::cli {

CheckFindings check_readiness(const agent::AgentConfig& config) {
  CheckFindings found;
  for (std::size_t i = 0; i < config.pools.size(); ++i) {
    const std::vector<agent::Need> needs = agent::needs_of(config.pools[i]);
    if (needs.empty() || config.places.daemon_program.empty()) continue;
    const auto call =
        agent::readiness_call(config.places.daemon_program, needs, agent::rehearsal_input(config.pools[i]));
    for (const agent::ReadinessGap& gap : agent::readiness_in(agent::run_to_end(call)).gaps) {
      if (gap.command == agent::kPrepareCommand) continue;  // check_rules() lists each step of the preparation
      found.warnings.push_back(config.source.remark(
          fmt::format("pools[{}]", i), fmt::format("{} {} on this node: {}; {}", config.pools[i].name.view(),
                                                   gap.blocks ? "cannot start" : "has a problem", gap.text,
                                                   gap.command.empty() ? gap.remedy : "run: " + gap.command)));
    }
  }
  return found;
}

}  // namespace hapair::cli
