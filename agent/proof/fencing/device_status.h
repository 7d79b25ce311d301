#pragma once

#include <string>

#include "agent/proof/fencing/fence_device.h"
#include "proto/control.pb.h"

namespace hapair::agent {

inline control::v1::FenceDeviceStatus status_of(const FenceDevice& device, bool testing) {
  control::v1::FenceDeviceStatus status;
  status.set_name(device.config().name);
  status.set_level(static_cast<std::uint32_t>(device.config().level));
  status.set_health(std::string(text_of(device.health())));
  status.set_needs_repair(needs_repair(device.health()));
  status.set_problem(device.problem());
  status.set_testing(testing);
  status.set_unconfirmed(device.state().unconfirmed());
  status.set_delay_ns(device.config().delay.count());
  if (const auto& reading = device.reading()) {
    status.set_reading(std::string(text_of(reading->state)));
    status.set_queried_ns(ns_of(reading->began));
    status.set_took_ns((reading->ended - reading->began).count());
  }
  return status;
}

}  // namespace hapair::agent
