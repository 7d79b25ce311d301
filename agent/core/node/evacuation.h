// This node cannot stop a pool. It takes nothing, hands its other pools over, and then has itself fenced or reset.
#pragma once

#include <vector>

#include "agent/core/model/model.h"

namespace hapair::agent {

struct Evacuation {
  std::vector<PoolIndex> stuck;        // the pools that it is for; empty if there is none
  bool complete = false;               // the other pools are gone, so the partner is asked to fence
  std::vector<PoolIndex> abandoned{};  // by a shutdown; the partner fences this node if that does not end

  [[nodiscard]] bool active() const { return !stuck.empty(); }
};

}  // namespace hapair::agent
