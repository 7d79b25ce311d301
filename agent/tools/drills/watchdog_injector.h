// Lets this node's watchdog expire, after hapaird has handed over the pools.
#pragma once

#include "agent/tools/drills/fault_injectors.h"

namespace hapair::drills {

std::expected<std::unique_ptr<FaultInjector>, std::string> watchdog_injector(const InjectorContext& place);

}  // namespace hapair::drills
