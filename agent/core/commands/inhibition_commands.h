// hapair maintenance, hapair disable and hapair enable
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

CommandResult inhibit(const CommandCall& call, InhibitionSet& inhibitions);
CommandResult allow(const CommandCall& call, InhibitionSet& inhibitions);

}  // namespace hapair::agent
