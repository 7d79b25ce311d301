// Sums up the node and its pools, for the partner and for `hapair status`.
#pragma once

#include <string>

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

NodeState node_state(const EngineState& view);
// `unknown` if the pools' states do not call for a phase.
ccm::BootPhase boot_phase(const EngineState& view);
PublishedView published_view(const EngineState& view, Instant now);
PoolReport pool_report(const EngineState& view, PoolIndex index);
// True if the standby directives are on this node's disk, and on the partner's if it responds.
bool standby_stored(const EngineState& view);
// What is being moved or fenced; empty if nothing is.
std::string under_way(const EngineState& view);

}  // namespace hapair::agent
