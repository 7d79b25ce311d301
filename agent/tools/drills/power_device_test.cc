#include "agent/tools/drills/power_device_test.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "agent/config/fence_type.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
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
  const int level = std::ranges::min_element(devices, {}, rank)->level;
  std::erase_if(devices, [level](const agent::FenceDeviceConfig& device) { return device.level != level; });
  return devices;
}

PowerDeviceTest::PowerDeviceTest(const cli::Common& common, const agent::AgentConfig& config, const PairView& before)
    : common_(common),
      partner_(config.pair.partner.text()),
      boot_id_(before.there->ccm().boot_id()),
      off_time_(config.fencing.off_time) {
  for (const agent::FenceDeviceConfig& device : devices_to_test(config.fencing, *before.here))
    devices_.push_back(device.name);
}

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
                                 partner_, joined(devices_, " and "));
  if (!fell_silent_) store(false);
}

bool PowerDeviceTest::record(const PairView& view) {
  if (!fell_silent_ || passed_) return true;
  // hapaird forgets its tests when it first sees another machine, so it must have seen this one.
  if (!view.here || !view.there || view.here->partner_status().verdict() != heartbeat::Verdict::alive) return false;
  const std::string names = joined(devices_, " and ");
  if (view.there->ccm().boot_id() == boot_id_) {
    sentence_ =
        fmt::format("{} fell silent, but is back without a reboot, so {} is not used; it may power a network switch",
                    partner_, names);
    fell_silent_ = false;
    store(false);
    return true;
  }
  passed_ = store(true);
  sentence_ = passed_ ? fmt::format("{} switched {} off and on", names, partner_) : "hapaird did not record the result";
  return passed_;
}

bool PowerDeviceTest::store(bool passed) {
  return std::ranges::all_of(devices_, [&](const std::string& name) {
    control::v1::Request request;
    request.mutable_fence_test()->set_device(name);
    request.mutable_fence_test()->set_passed(passed);
    const auto reply = cli::ask(common_, request);
    return reply && reply->command().accepted();
  });
}

}  // namespace hapair::drills
