// Pacemaker's promote and demote, each for one pool.
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

CommandResult promote(const CommandCall& call, Placement& placement, PartnerOwnership& ownership);
CommandResult demote(const CommandCall& call, Placement& placement);

}  // namespace hapair::agent
