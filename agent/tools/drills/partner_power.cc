#include "agent/tools/drills/partner_power.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <thread>

#include "agent/base/os/run_to_end.h"
#include "agent/proof/fencing/fence_call.h"

namespace hapair::drills {
namespace {

using agent::FenceDeviceConfig;
using agent::ProcessResult;

constexpr Duration kAgainAfter = std::chrono::seconds(2);

// Like hapaird, tries the device's other settings after a timeout, and keeps them if they work.
ProcessResult ask_device(FenceDeviceConfig& device, std::string_view action) {
  ProcessResult result = agent::run_to_end(agent::fence_call(device, action));
  const auto other = agent::type_of(device).fallback(device);
  if (result.end != ProcessResult::End::timed_out || !other) return result;
  result = agent::run_to_end(agent::fence_call(*other, action));
  if (result.succeeded()) device = *other;
  return result;
}

bool reads_on(FenceDeviceConfig& device) {
  return agent::power_state_of(device, ask_device(device, "status")) == agent::PowerState::on;
}

std::expected<void, std::string> order(FenceDeviceConfig& device, std::string_view action) {
  const ProcessResult result = ask_device(device, action);
  if (result.succeeded()) return {};
  const std::string failure = fmt::format("\"{}\" failed: {}", action, agent::failure_of(device, result));
  const bool off = action == "status" && agent::power_state_of(device, result) == agent::PowerState::off;
  return std::unexpected(fmt::format("fence device {}: {}", device.name,
                                     off ? "it reads \"off\"" : agent::with_usual_causes(device, failure)));
}

}  // namespace

PartnerPower::PartnerPower(const agent::FencingConfig& fencing) {
  for (const FenceDeviceConfig& device : fencing.devices) {
    if (!agent::switches_power(device)) continue;
    devices_.insert(std::ranges::upper_bound(devices_, device.level, {}, &FenceDeviceConfig::level), device);
  }
}

std::expected<void, std::string> PartnerPower::all(std::string_view action) const {
  for (FenceDeviceConfig& device : devices_) {
    if (device.level != devices_.front().level) break;
    if (auto done = order(device, action); !done) return done;
  }
  return {};
}

bool PartnerPower::in_first_level(std::string_view name) const {
  const auto device = std::ranges::find(devices_, name, &FenceDeviceConfig::name);
  return device != devices_.end() && device->level == devices_.front().level;
}

bool PartnerPower::first_level_is_off() const {
  return std::ranges::all_of(devices_, [this](FenceDeviceConfig& device) {
    return device.level != devices_.front().level ||
           agent::power_state_of(device, ask_device(device, "status")) == agent::PowerState::off;
  });
}

bool PartnerPower::first_level_is_on() const {
  return std::ranges::all_of(devices_, [this](FenceDeviceConfig& device) {
    return device.level != devices_.front().level || reads_on(device);
  });
}

std::expected<bool, std::string> PartnerPower::on_again(Duration wait_limit) const {
  const SystemClock clock;
  const Instant until = clock.now() + wait_limit;
  bool switched = false;
  while (true) {
    std::expected<void, std::string> done;
    for (FenceDeviceConfig& device : devices_ | std::views::reverse) {
      if (reads_on(device)) continue;
      const auto on = order(device, "on");
      switched |= on.has_value();
      if (!on) done = on;
    }
    if (done || first_level_is_on()) return switched;
    if (clock.now() + kAgainAfter >= until) return std::unexpected(done.error());
    std::this_thread::sleep_for(kAgainAfter);
  }
}

}  // namespace hapair::drills
