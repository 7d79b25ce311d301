#include "agent/tools/drills/power_device_injector.h"

#include <unistd.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "agent/base/os/run_to_end.h"
#include "agent/tools/drills/partner_power.h"
#include "agent/tools/drills/power_button.h"
#include "agent/tools/drills/power_device_test.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {
namespace {

constexpr Duration kDevicePatience = std::chrono::seconds(45);

class HandOverInjector final : public FaultInjector {
 public:
  HandOverInjector(std::string systemctl, Duration timeout) : systemctl_(std::move(systemctl)), timeout_(timeout) {}

  Done inject() override {
    due_ = true;
    if (Done stopped = control_hapaird("stop"); !stopped) return stopped;
    ::sync();
    return button_->inject();
  }
  Done undo() override {
    std::ignore = button_->undo();
    return std::exchange(due_, false) ? control_hapaird("start") : Done{};
  }

 private:
  [[nodiscard]] Done control_hapaird(const char* action) const {
    const agent::ProcessResult result = agent::run_tool({systemctl_, action, "hapaird"}, timeout_);
    if (result.succeeded()) return {};
    return std::unexpected(std::string("systemctl ") + action + " hapaird: " + agent::objection_of(result, "it"));
  }

  std::string systemctl_;
  Duration timeout_;
  std::unique_ptr<FaultInjector> button_ = power_button_blocker();
  bool due_ = false;
};

// An "off" that reports an error may still act, so the readings decide.
Done switch_off(const PartnerPower& power) {
  const Done ordered = power.all("off");
  const SystemClock clock;
  for (const Instant until = clock.now() + kDevicePatience; !power.first_level_is_off();) {
    if (clock.now() >= until) {
      return std::unexpected(
          ordered ? "the fence device accepted \"off\", but does not read \"off\". It may only press the power "
                    "button, which would not stop a hung node; check the BMC's settings"
                  : ordered.error());
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return {};
}

PartnerPower power_of(std::vector<agent::FenceDeviceConfig> devices) {
  agent::FencingConfig fencing;
  fencing.devices = std::move(devices);
  return PartnerPower(fencing);
}

class LevelInjector final : public FaultInjector {
 public:
  LevelInjector(const InjectorContext& place, const std::vector<agent::FenceDeviceConfig>& level)
      : common_(place.common),
        off_time_(place.config.fencing.off_time),
        name_(level.back().name),
        others_(power_of({level.begin(), level.end() - 1})),
        tested_(power_of({level.back()})) {}

  [[nodiscard]] Done read_on() const {
    const Done others = others_.all("status");
    return !others ? others : tested_.all("status");
  }

  Done inject() override {
    due_ = true;
    if (others_.reachable()) {
      if (Done done = switch_off(others_); !done) return done;
      std::this_thread::sleep_for(std::max<Duration>(off_time_, std::chrono::seconds(3)));
      if (!partner_runs()) {
        return std::unexpected(
            "the partner went off before " + name_ +
            " was switched, so that is not known to control it. "
            "A level is for the supplies of one server; give this device its own level, or remove it");
      }
    }
    return switch_off(tested_);
  }
  Done undo() override {
    if (!std::exchange(due_, false)) return {};
    const auto tested = tested_.on_again(kDevicePatience);
    const auto others = others_.on_again(kDevicePatience);
    return tested && others ? Done{} : std::unexpected(tested ? others.error() : tested.error());
  }

 private:
  [[nodiscard]] bool partner_runs() const {
    std::string silence;
    const std::optional<Status> status = status_here(common_, silence);
    return status && status->partner_status().verdict() != heartbeat::Verdict::unreachable &&
           status->partner_status().verdict() != heartbeat::Verdict::hung;
  }

  cli::Common common_;
  Duration off_time_;
  std::string name_;
  PartnerPower others_;
  PartnerPower tested_;
  bool due_ = false;
};

}  // namespace

std::expected<std::unique_ptr<FaultInjector>, std::string> hand_over_injector(const InjectorContext& place) {
  std::string systemctl = agent::program_named("systemctl");
  if (systemctl.empty()) return std::unexpected(std::string("this drill stops hapaird with systemctl"));
  if (!place.config.hand_over_at_shutdown)
    return std::unexpected(std::string("with shutdown.hand_over off, this drill would interrupt the pools"));
  return std::make_unique<HandOverInjector>(std::move(systemctl), place.drills.longest);
}

std::expected<std::unique_ptr<FaultInjector>, std::string> power_device_injector(const InjectorContext& place) {
  std::string silence;
  const std::optional<Status> here = status_here(place.common, silence);
  if (!here) return std::unexpected(silence);
  const auto level = devices_to_test(place.config.fencing, *here);
  if (level.empty()) return std::unexpected(std::string("fencing.devices has no power device"));
  auto injector = std::make_unique<LevelInjector>(place, level);
  if (const Done answers = injector->read_on(); !answers)
    return std::unexpected("the fence device does not report the partner as on: " + answers.error());
  return injector;
}

}  // namespace hapair::drills
