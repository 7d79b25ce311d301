// hapair pool and hapair standby. They change a directive, which both nodes then follow.
#pragma once

#include "agent/core/commands/command_call.h"

namespace hapair::agent {

// Sets the pool's directive flags in `mask` to `value`.
CommandResult set_directive(const CommandCall& call, DirectiveSet& directives, std::uint32_t mask, std::uint32_t value);
CommandResult move_pool(const CommandCall& call, DirectiveSet& directives, FenceCoordinator& fence,
                        PlannedMoves& moves);
CommandResult set_standby(const CommandCall& call, DirectiveSet& directives, bool on);

}  // namespace hapair::agent
