// An operator who does what the "to do" line says.
#pragma once

#include <functional>
#include <string>

#include "tests/scenario/world.h"

namespace hapair::world {

// If a node can serve a pool, service must return automatically or after the commands that the nodes advise. Reports a
// violation otherwise. `say` logs each command.
void demand_service_by_advice(World& world, const std::function<void(const std::string&)>& say);

}  // namespace hapair::world
