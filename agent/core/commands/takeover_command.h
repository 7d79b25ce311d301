// hapair takeover
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

CommandResult take_over(const CommandCall& call, FenceCoordinator& fence);

}  // namespace hapair::agent
