#include "agent/tools/drills/power_device_injector.h"

#include <unistd.h>

#include <thread>
#include <utility>

#include "agent/base/os/run_to_end.h"
#include "agent/tools/drills/partner_power.h"
#include "agent/tools/drills/power_button.h"
#include "agent/tools/drills/power_device_test.h"

namespace hapair::drills {
namespace {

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

class LevelInjector final : public FaultInjector {
 public:
  explicit LevelInjector(PartnerPower power) : power_(std::move(power)) {}

  Done inject() override {
    due_ = true;
    if (Done done = power_.all("off"); !done) return done;
    const SystemClock clock;
    for (const Instant until = clock.now() + kPatience; !power_.first_level_is_off();) {
      if (clock.now() >= until) {
        return std::unexpected(std::string(
            "the fence device accepted \"off\", but does not read \"off\". It may only press the power button, which "
            "would not stop a hung node; check the BMC's settings"));
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return {};
  }
  Done undo() override {
    if (!std::exchange(due_, false)) return {};
    const auto done = power_.on_again(kPatience);
    return done ? Done{} : std::unexpected(done.error());
  }

 private:
  static constexpr Duration kPatience = std::chrono::seconds(45);
  PartnerPower power_;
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
  agent::FencingConfig level = place.config.fencing;
  level.devices = devices_to_test(level, *here);
  PartnerPower power(level);
  if (!power.reachable()) return std::unexpected(std::string("fencing.devices has no power device"));
  if (const auto answers = power.all("status"); !answers)
    return std::unexpected("the fence device does not report the partner as on: " + answers.error());
  return std::make_unique<LevelInjector>(std::move(power));
}

}  // namespace hapair::drills
