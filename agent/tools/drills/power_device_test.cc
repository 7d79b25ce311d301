#include "agent/tools/drills/power_device_test.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "agent/config/fence_type.h"
#include "agent/proof/fencing/device_tests.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {

std::vector<agent::FenceDeviceConfig> devices_to_test(const agent::FencingConfig& fencing, const Status& here) {
  const auto rank = [&here](const agent::FenceDeviceConfig& device) {
    const auto status = std::ranges::find(here.fence_health(), device.name, &control::v1::FenceDeviceStatus::name);
    return std::pair(status == here.fence_health().end() || !status->unconfirmed(), device.level);
  };
  std::vector<agent::FenceDeviceConfig> devices;
  std::ranges::copy_if(fencing.devices, std::back_inserter(devices), agent::switches_power);
  if (devices.empty()) return devices;
  const agent::FenceDeviceConfig tested = *std::ranges::min_element(devices, {}, rank);
  std::erase_if(devices,
                [&tested](const auto& each) { return each.level != tested.level || each.name == tested.name; });
  devices.push_back(tested);
  return devices;
}

PowerDeviceTest::PowerDeviceTest(const cli::Common& common, const agent::AgentConfig& config, const PairView& before)
    : common_(common),
      partner_(config.pair.partner.text()),
      boot_id_(before.there->ccm().boot_id()),
      off_time_(config.fencing.off_time),
      device_(devices_to_test(config.fencing, *before.here).back()) {}

void PowerDeviceTest::watch(Instant from, Instant /*until*/, const std::function<Instant()>& pump) {
  constexpr Duration kWatch = std::chrono::seconds(3);
  constexpr Duration kClockError = std::chrono::milliseconds(500);
  const SystemClock clock;
  Instant alive = pump();
  while (clock.now() < from + std::max(kWatch, off_time_)) alive = pump();
  fell_silent_ = alive <= from + kClockError;
  sentence_ = fell_silent_ ? partner_ + " fell silent, but is not back"
                           : fmt::format(
                                 "{} kept running after {} read \"off\", so that is not used. It may control "
                                 "another machine, which was off for a moment; check its address and outlet",
                                 partner_, device_.name);
  if (!fell_silent_) std::ignore = store(false);
}

bool PowerDeviceTest::record(const PairView& view) {
  if (!fell_silent_) return true;
  // hapaird forgets its tests when it first sees another machine, so it must have seen this one.
  if (!view.here || !view.there || view.here->partner_status().verdict() != heartbeat::Verdict::alive) return false;
  if (view.there->ccm().boot_id() == boot_id_) {
    sentence_ =
        fmt::format("{} fell silent, but is back without a reboot, so {} is not used; it may power a network switch",
                    partner_, device_.name);
    fell_silent_ = false;
    std::ignore = store(false);
    return true;
  }
  const auto stored = store(true);
  passed_ = stored.has_value();
  sentence_ = stored ? fmt::format("{} switched {} off and on", device_.name, partner_) : stored.error();
  fell_silent_ = false;
  return true;
}

std::expected<void, std::string> PowerDeviceTest::store(bool passed) {
  control::v1::Request request;
  request.mutable_fence_test()->set_device(device_.name);
  request.mutable_fence_test()->set_passed(passed);
  request.mutable_fence_test()->set_target(agent::tested_target(device_));
  const auto reply = cli::ask(common_, request);
  if (reply && reply->command().accepted()) return {};
  return std::unexpected(reply ? reply->command().reason() : reply.error().text);
}

}  // namespace hapair::drills
