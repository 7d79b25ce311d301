// Explains the troubles of pools and of the state disk, and what happens next.
#pragma once

#include "agent/core/status/pool_range.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

// A pool that failed here, or a resource that runs here although it must not.
NodeReason failure_reason(const EngineState& view, PoolRange pools);
// Anything else that keeps a pool from being served or from moving here.
NodeReason warning_reason(const EngineState& view, PoolRange pools);

}  // namespace hapair::agent
