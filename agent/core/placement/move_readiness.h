// Whether a planned move may go to a node. It rests on the faults that `hapair health` reports for that node.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/messages/directive_messages.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

enum class MoveTarget : std::uint8_t { this_node, partner };

// The partner's status must be known.
std::optional<msg::Obstacle> readiness_obstacle(const PairState& view, PoolIndex pool, MoveTarget target);

}  // namespace hapair::agent
