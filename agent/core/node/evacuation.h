// This node cannot stop a pool. It takes nothing, hands its other pools over, and then has itself fenced or reset.
#pragma once

#include <vector>

#include "agent/core/model/model.h"

namespace hapair::agent {

struct Evacuation {
  std::vector<PoolIndex> stuck;        // the pools that failed to stop; empty: no evacuation
  bool complete = false;               // the other pools are handed over, so the fence or reset is due
  std::vector<PoolIndex> abandoned{};  // a shutdown failed to stop these; the partner fences if it hangs

  [[nodiscard]] bool active() const { return !stuck.empty(); }
};

}  // namespace hapair::agent
