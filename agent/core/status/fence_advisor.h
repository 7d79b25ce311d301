// Explains why this node does not fence its partner.
#pragma once

#include <string>
#include <string_view>

#include "agent/core/fencing/fence_rule.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

// What keeps the partner from being fenced, and what to repair. Empty unless waits_for_proof(rule).
NodeReason fence_obstacle(const EngineState& view, FenceRule rule);
bool last_fence_failed(const EngineState& view);
// Advises `first`, or else `hapair confirm-down`.
NodeReason or_confirmation(const EngineState& view, std::string why, std::string_view first);

}  // namespace hapair::agent
