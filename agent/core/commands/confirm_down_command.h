// hapair confirm-down. It counts as a confirmed fence, so it is refused while any evidence may speak against it.
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

CommandResult confirm_down(const CommandCall& call, PartnerTracker& partner);

}  // namespace hapair::agent
