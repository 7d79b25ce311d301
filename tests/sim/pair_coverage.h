// Which features and events of the combined seeds have met in one run.
#pragma once

#include "tests/scenario/schedule.h"
#include "tests/sim/tally.h"

namespace hapair::sim {

void count_pairs(const world::Schedule& schedule, Tally& tally);
// Prints nothing if no combined seed has run.
void print_pairs(const Tally& tally);

}  // namespace hapair::sim
