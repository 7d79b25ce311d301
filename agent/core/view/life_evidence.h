// Evidence that a partner is running although no link reaches it. It forbids `hapair confirm-down`.
#pragma once

#include <string_view>

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

// A phrase that follows the partner's name, such as "shows life on its disks". Empty if there is no such evidence.
std::string_view life_evidence(const EngineState& view);

}  // namespace hapair::agent
