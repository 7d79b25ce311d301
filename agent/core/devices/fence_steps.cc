#include "agent/core/devices/fence_steps.h"

#include <fmt/core.h>

#include <chrono>

namespace hapair::agent {

std::string_view text_of(DeviceAction action) {
  switch (action) {
    case DeviceAction::off:
      return "off";
    case DeviceAction::on:
      return "on";
    case DeviceAction::status:
      break;
  }
  return "status";
}

std::string sentence_of(const FenceStep& step) {
  switch (step.kind) {
    case FenceStep::Kind::waiting:
      return step.device + ": waiting for its configured delay";
    case FenceStep::Kind::deferred:
      return fmt::format("{}: waiting {:.0f} s for this node's next turn to fence", step.device,
                         ms_of(step.took) / 1000);
    case FenceStep::Kind::acting:
      return step.device + (step.poison ? ": ordering the partner to stop all pools" : ": running");
    case FenceStep::Kind::taken:
      return step.device + ": the partner accepted the order and is stopping its pools";
    case FenceStep::Kind::resets:
      return step.device + ": the pools did not stop, so the partner is resetting itself; waiting for it to boot";
    case FenceStep::Kind::checking:
      return step.device + ": reported success; verifying the status";
    case FenceStep::Kind::on_again:
      return step.device + ": powered on again";
    case FenceStep::Kind::left_off:
      return step.device + ": the partner may still be off, because powering it on failed: " + step.reason +
             "; check it and power it on manually";
    case FenceStep::Kind::answered:
      break;
  }
  return fmt::format("{}: result {} after {} ms{}{}", step.device, text_of(step.result),
                     step.took / std::chrono::milliseconds(1), step.reason.empty() ? "" : ": ", step.reason);
}

}  // namespace hapair::agent
