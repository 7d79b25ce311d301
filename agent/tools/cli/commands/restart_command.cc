// `hapair restart`: restarts both daemons under systemd, and leaves the pools running.
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/daemon_control.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/setup/pair_check.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

Exit restart(const Common& common) {
  const auto config = agent::load_agent_config(common.config);
  const std::vector<std::string> problems = config ? key_problems(*config) : config.error().lines();
  if (!problems.empty()) {
    return complain(common, {Exit::configuration, problems.front() + ". Nothing was restarted; see hapair check"});
  }
  if (const auto done = restart_daemons(common, true); !done) return complain(common, done.error());
  if (common.json) {
    print_json({{"restarted", true}});
  } else {
    print("The running daemons were restarted; no pool was stopped.\n");
  }
  return Exit::ok;
}

}  // namespace

void add_restart(CommandLine& line) {
  line.add(
      "restart",
      {.what = "restart hapaird and ccmd while the pools keep running",
       .example = "hapair restart",
       .endings = {{0, "success"}, {1, "failed"}, {2, "usage error"}, {78, "configuration error"}},
       .notes =
           "Use it after an upgrade or a configuration change. It needs systemd, and first waits until no pool moves."},
      [&line] { return restart(line.common()); });
}

}  // namespace hapair::cli
