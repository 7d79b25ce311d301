// Functions that add commands, with their options and help, to the command line.
#pragma once

#include "agent/tools/cli/parser/command_line.h"

namespace hapair::cli {

void add_status_commands(CommandLine& line);  // status, rails, clients, top, fleet, why, events
void add_fsm(CommandLine& line);
void add_phase(CommandLine& line);
void add_acting(CommandLine& line);  // takeover, giveback, confirm-down, maintenance, disable, enable, reset-state
void add_mailbox(CommandLine& line);
void add_drbd(CommandLine& line);
void add_cluster(CommandLine& line);  // for Pacemaker's agents
void add_check(CommandLine& line);
void add_version(CommandLine& line);
void add_fence(CommandLine& line);
void add_fence_results(CommandLine& line, arguments::Command fence);
void add_watchdog(CommandLine& line);
void add_init(CommandLine& line);
void add_prepare(CommandLine& line);
void add_health(CommandLine& line);
void add_history(CommandLine& line);
void add_pool(CommandLine& line);
void add_pair(CommandLine& line);
void add_standby(CommandLine& line);
void add_resource(CommandLine& line);
void add_report(CommandLine& line);
void add_reload(CommandLine& line);
void add_restart(CommandLine& line);
void add_key(CommandLine& line);
void add_metrics(CommandLine& line);
void add_hidden(CommandLine& line);                                // used by the build and by shell completion
void add_pool_tools(CommandLine& line, arguments::Command group);  // connect, exec
void add_pool_views(CommandLine& line, arguments::Command group);  // list, status

// It asks ccmd, so it works without hapaird. If hapaird runs, its assessment is added.
Exit show_clients(const Common& common);
// Runs until the user quits, even while hapaird is down.
Exit show_top(const Common& common);

}  // namespace hapair::cli
