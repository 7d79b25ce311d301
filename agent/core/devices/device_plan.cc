#include "agent/core/devices/device_plan.h"

#include <algorithm>

#include "agent/core/model/fence_timing.h"

namespace hapair::agent {

std::string_view text_of(PowerState state) {
  switch (state) {
    case PowerState::on:
      return "on";
    case PowerState::off:
      return "off";
    case PowerState::unknown:
      break;
  }
  return "unknown";
}

bool ends_node(StatusMeaning status) {
  switch (status) {
    case StatusMeaning::power:
    case StatusMeaning::machine:
    case StatusMeaning::message:
      return true;
    case StatusMeaning::access:
    case StatusMeaning::reservation:
    case StatusMeaning::none:
    case StatusMeaning::unusable:
      break;
  }
  return false;
}

bool needs_trust(StatusMeaning status) {
  switch (status) {
    case StatusMeaning::power:
    case StatusMeaning::machine:
    case StatusMeaning::access:
      return true;
    case StatusMeaning::message:
    case StatusMeaning::reservation:
    case StatusMeaning::none:
    case StatusMeaning::unusable:
      break;
  }
  return false;
}

bool has_status(StatusMeaning status) { return status != StatusMeaning::none && status != StatusMeaning::unusable; }

Duration DevicePlan::off_allowance() const {
  if (status == StatusMeaning::message) return timeout;
  if (!needs_trust(status)) return {};
  return measured_off ? *measured_off * 3 / 2 + std::chrono::milliseconds(500) : kUnmeasuredOff;
}

// A round may start at the end of its window, and every device before the one that acts may time out.
SplitTimes split_times(std::span<const DevicePlan> devices) {
  using std::chrono::seconds;
  constexpr Duration kQueryMargin = std::chrono::milliseconds(500);
  SplitTimes times;
  Duration before{};
  for (const DevicePlan& device : devices) {
    (times.acting == Duration{} ? times.delay : before) += device.delay;
    if (device.status == StatusMeaning::none) continue;
    const Duration query = std::chrono::floor<seconds>(2 * device.slowest_query) + kQueryMargin;
    const Duration own =
        device.status == StatusMeaning::reservation ? device.timeout : kRoundWindow + query + device.off_allowance();
    times.acting = std::max(times.acting, before + own);
    before += device.timeout;
  }
  return times;
}

}  // namespace hapair::agent
