// Explains why a replicated pool does not write or does not start, and what an operator can do.
#pragma once

#include "agent/core/status/pool_range.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

NodeReason copy_reason(const EngineState& view, PoolRange pools);

}  // namespace hapair::agent
