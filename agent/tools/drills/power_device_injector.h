// The two sides of the drill `power-device`. The partner has no pool when its power is cut, so nothing relies on the
// device before its test has ended.
#pragma once

#include "agent/tools/drills/fault_injectors.h"

namespace hapair::drills {

// On the partner: stops hapaird, which hands the pools over, and ignores the power button. A stopped hapaird has also
// disconnected its DRBD copies, so the failure that follows holds none of the other node's writes.
std::expected<std::unique_ptr<FaultInjector>, std::string> hand_over_injector(const InjectorContext& place);
// On the observer: inject() returns when the devices read "off".
std::expected<std::unique_ptr<FaultInjector>, std::string> power_device_injector(const InjectorContext& place);

}  // namespace hapair::drills
