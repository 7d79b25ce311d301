// Explains why the node needs attention, and what an operator can do.
#pragma once

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

NodeReason node_reason(const EngineState& view);
// The same, without what concerns only other pools.
NodeReason pool_reason(const EngineState& view, PoolIndex pool);

}  // namespace hapair::agent
