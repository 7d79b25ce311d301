// Explains why the node needs attention, and what an operator can do.
#pragma once

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

NodeReason node_reason(const EngineState& view);

}  // namespace hapair::agent
