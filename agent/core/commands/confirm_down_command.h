// hapair confirm-down. It counts as a confirmed fence, so it is refused while the partner may be running.
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

CommandResult confirm_down(const CommandCall& call, PartnerTracker& partner, FenceHistory& history);

}  // namespace hapair::agent
