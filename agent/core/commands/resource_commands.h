// hapair resource restart and hapair resource cleanup, on this node.
#pragma once

#include "agent/core/commands/command_call.h"
#include "agent/core/flow/standby_probe.h"

namespace hapair::agent {

CommandResult restart_resource(const CommandCall& call, bool reloading);
CommandResult clean_up_resource(const CommandCall& call, bool reloading, PlannedMoves& moves, ResetLimit& resets,
                                StandbyProbe& standby);

}  // namespace hapair::agent
