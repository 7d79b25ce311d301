// An operator who does what the "to do" line says.
#pragma once

#include <functional>
#include <string>

#include "tests/scenario/world.h"

namespace hapair::world {

// A pool that some node is fit to serve must come back by itself, or by the commands that the nodes advise. Reports a
// violation otherwise. `say` is told each command.
void demand_service_by_advice(World& world, const std::function<void(const std::string&)>& say);

}  // namespace hapair::world
