#include "agent/cli/setup/reservation_look.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "agent/config/reservation_config.h"
#include "agent/os/program_run.h"
#include "ccm/base/time.h"

namespace hapair::cli {

ReservationLook look_at_reservations(const agent::AgentConfig& config) {
  ReservationLook look;
  const auto disks = agent::reserved_disks(config);
  look.disks = disks.size();
  if (disks.empty() || ::geteuid() != 0) return look;
  look.asked = true;
  Duration longest{};
  for (const agent::PoolConfig& pool : config.pools) {
    for (const agent::ResourceConfig& resource : pool.resources) longest = std::max(longest, resource.command_timeout);
  }
  std::vector<std::string> words{config.places.reserve_program, "check"};
  const auto identity = agent::reserve_identity(config.pair);
  words.insert(words.end(), identity.begin(), identity.end());
  words.insert(words.end(), {"--command-timeout-ms", std::to_string(longest / std::chrono::milliseconds(1)), "--"});
  words.insert(words.end(), disks.begin(), disks.end());
  const auto ran = run_program(words, Output::errors, 4 * longest);
  if (!ran) {
    look.problems.push_back(ran.error());
    return look;
  }
  if (!ran->ended) {
    look.problems.push_back(
        "a reserved disk does not respond, and hapair-reserve is blocked on it (state D in ps aux)");
    return look;
  }
  if (WIFEXITED(ran->status) && WEXITSTATUS(ran->status) == 0) return look;
  std::istringstream lines(ran->said);
  for (std::string line; std::getline(lines, line);) look.problems.push_back(line);
  if (look.problems.empty()) look.problems.emplace_back("hapair-reserve check failed without an error message");
  return look;
}

}  // namespace hapair::cli
