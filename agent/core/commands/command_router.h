// Checks what all commands have in common, runs the command with the parts that it may change, and answers it.
#pragma once

#include "agent/core/commands/command_call.h"
#include "agent/core/flow/standby_probe.h"
#include "agent/core/flow/storage_keeper.h"

namespace hapair::agent {

void run_command(const CommandCall& call, EngineState& state, StandbyProbe& standby, StorageKeeper& keeper,
                 bool reloading);

}  // namespace hapair::agent
