// Decides when each node may fence while both are healthy and cannot hear each other. Each node publishes its timing
// while the links work, so both derive the same order.
#pragma once

#include <chrono>
#include <optional>

#include "agent/core/model/fence_timing.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct TieBreak {
  FenceTiming own;
  FenceTiming partner;
  bool name_sorts_first = false;
  bool own_link_down = false;  // this node may be the isolated one
};

// Allows for the two nodes noticing a split at different times.
inline constexpr Duration kSplitMargin = std::chrono::seconds(1);

// How much longer than own.wait this node waits.
Duration split_delay(const TieBreak& tie);
// This node's turns; the nodes alternate while the silence lasts. Empty if either cannot fence in a split.
std::optional<Turns> turns_in(const TieBreak& tie, Instant silence_began);

}  // namespace hapair::agent
