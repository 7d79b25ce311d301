// Some BMCs switch a server off by holding its power button, and some only press it. logind would answer either with a
// clean shutdown, which a hung node cannot make.
#pragma once

#include <memory>

#include "agent/tools/drills/fault_injectors.h"

namespace hapair::drills {

// Makes logind ignore the power button, if it runs.
std::unique_ptr<FaultInjector> power_button_blocker();

}  // namespace hapair::drills
