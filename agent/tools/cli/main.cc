// hapair: the command line.
#include <csignal>

#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/drill_commands.h"

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_DFL);  // `hapair events | head` ends quietly
  hapair::cli::CommandLine line;
  add_health(line);
  add_status_commands(line);
  add_history(line);
  add_acting(line);
  add_pool(line);
  add_share(line);
  add_job(line);
  add_pair(line);
  add_resource(line);
  add_standby(line);
  add_mailbox(line);
  add_drbd(line);
  add_fence(line);
  add_watchdog(line);
  add_check(line);
  add_init(line);
  add_apply(line);
  add_dashboard(line);
  add_witness(line);
  add_join(line);
  add_backup(line);
  add_restore(line);
  add_prepare(line);
  add_reload(line);
  add_restart(line);
  add_key(line);
  add_report(line);
  add_metrics(line);
  hapair::drills::add_commands(line);
  // The help shows the headings in the order of their first commands.
  add_fsm(line);
  add_phase(line);
  add_cluster(line);
  add_version(line);
  line.add_help();
  line.set_heading("Watch the pair",
                   {"health", "status", "rails", "clients", "top", "fleet", "why", "events", "history", "metrics"});
  line.set_heading("Move and hold pools",
                   {"takeover", "giveback", "maintenance", "disable", "enable", "pool", "resource", "standby", "pair"});
  line.set_heading("Test and recover", {"confirm-down", "reset-state", "fence", "watchdog", "report", "drill"});
  line.set_heading("Set up and change",
                   {"mailbox", "drbd", "check", "init", "apply", "share", "job", "dashboard", "witness", "join",
                    "backup", "restore", "prepare", "reload", "restart", "key"});
  line.set_heading("Other commands", {"fsm", "phase", "cluster", "version", "help"});
  add_hidden(line);
  return line.run(argc, argv);
}
