// The liveness check. Nothing is repaired, and no explanation of the engine counts.
#pragma once

#include <vector>

#include "tests/scenario/judge.h"
#include "tests/scenario/world.h"

namespace hapair::world {

// Lets time pass until every pool that the judge demands is served, and reports a violation if that takes too long.
// Returns the excuses of the pools that are not served then, after waiting up to `patience` for those too.
std::vector<Excuse> demand_service(World& world, Duration patience);

}  // namespace hapair::world
