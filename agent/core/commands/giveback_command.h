// hapair giveback
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

CommandResult give_back(const CommandCall& call, PlannedMoves& moves);

}  // namespace hapair::agent
