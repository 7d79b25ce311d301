// Explains what the partner's state means for this node's next action.
#pragma once

#include <string>

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

std::string verdict_implication(const EngineState& view);

}  // namespace hapair::agent
