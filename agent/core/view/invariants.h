// What holds for the engine's state after every step. The simulator and the tests check it. hapaird does not, because
// an abort under a lease can reset a healthy node.
#pragma once

#include <optional>
#include <string>

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

// The first invariant that does not hold.
std::optional<std::string> broken_invariant(const EngineState& state);

}  // namespace hapair::agent
