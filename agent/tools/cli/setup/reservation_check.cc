#include "agent/tools/cli/setup/reservation_check.h"

#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "agent/base/os/run_to_end.h"
#include "agent/config/reservation_config.h"
#include "ccm/base/time.h"

namespace hapair::cli {

ReservationCheck inspect_reservations(const agent::AgentConfig& config) {
  ReservationCheck look;
  look.disks = agent::reserved_disks(config).size();
  Duration wait_limit{};
  for (const agent::PoolConfig& pool : config.pools) {
    for (const agent::ResourceConfig& resource : pool.resources) {
      if (!resource.storage.empty()) ++look.pools;
      wait_limit =
          std::max(wait_limit, resource.storage.empty() ? 4 * resource.command_timeout : resource.start_timeout);
    }
  }
  if (look.disks + look.pools == 0 || ::geteuid() != 0) return look;
  look.asked = true;
  std::vector<std::string> words = agent::arguments_for_all_disks(config);
  words.insert(words.begin(), {config.places.reserve_program, "check"});
  const auto ran = agent::run_attached(words, wait_limit);
  if (ran.end == agent::ProcessResult::End::timed_out) {
    look.problems.push_back(
        "a reserved disk does not respond, and hapair-reserve is blocked on it (state D in ps aux)");
    return look;
  }
  const bool passed = ran.succeeded();
  std::istringstream lines(ran.err);
  for (std::string line; std::getline(lines, line);) (passed ? look.warnings : look.problems).push_back(line);
  if (!passed && look.problems.empty()) look.problems.push_back(agent::objection_of(ran, "hapair-reserve check"));
  return look;
}

}  // namespace hapair::cli
