#include "agent/tools/drills/watchdog_injector.h"

#include <thread>
#include <utility>

#include "agent/tools/drills/power_device_injector.h"
#include "ccm/client/client.h"

namespace hapair::drills {
namespace {

constexpr Duration kCcmdTimeout = std::chrono::seconds(5);
constexpr Duration kCcmdPoll = std::chrono::milliseconds(20);

class WatchdogInjector final : public FaultInjector {
 public:
  WatchdogInjector(ccm::Client ccmd, std::unique_ptr<FaultInjector> hand_over)
      : ccmd_(std::move(ccmd)), hand_over_(std::move(hand_over)) {}

  Done inject() override {
    due_ = true;
    if (Done stopped = hand_over_->inject(); !stopped) return stopped;
    const SystemClock clock;
    const Instant deadline = clock.now();
    ccmd_.fed_until(deadline);
    // The second look is a whole heartbeat after the first, so it shows a feed that was under way.
    for (int looks = 0; clock.now() < deadline + kCcmdTimeout; std::this_thread::sleep_for(kCcmdPoll)) {
      const auto self = ccmd_.self();
      if (!self || ccmd_.fed_until_taken() != deadline || self->beat == std::exchange(beat_, self->beat)) continue;
      if (++looks < 2) continue;
      last_feed_ = instant_of_ns(self->watchdog.fed_at_ns);
      return {};
    }
    return std::unexpected(std::string("ccmd has not stopped feeding the watchdog"));
  }

  Done undo() override {
    if (!std::exchange(due_, false)) return {};
    ccmd_.fed_freely();
    const SystemClock clock;
    for (const Instant end = clock.now() + kCcmdTimeout; ccmd_.fed_until_taken();) {
      // Serving pools beside a watchdog that is no longer fed would risk an outage.
      if (clock.now() >= end) return std::unexpected(std::string("ccmd does not feed the watchdog again; reboot"));
      std::this_thread::sleep_for(kCcmdPoll);
    }
    return hand_over_->undo();
  }

  [[nodiscard]] std::optional<Instant> last_feed() const override { return last_feed_; }

 private:
  ccm::Client ccmd_;
  std::unique_ptr<FaultInjector> hand_over_;
  std::optional<Instant> last_feed_;
  std::uint64_t beat_ = 0;
  bool due_ = false;
};

}  // namespace

std::expected<std::unique_ptr<FaultInjector>, std::string> watchdog_injector(const InjectorContext& place) {
  auto hand_over = hand_over_injector(place);
  if (!hand_over) return hand_over;
  auto ccmd = ccm::Client::connect(place.config.pair.ccm_socket(), "drill", Duration{}, kCcmdTimeout);
  if (!ccmd) return std::unexpected(ccmd.error().text);
  return std::make_unique<WatchdogInjector>(std::move(*ccmd), std::move(*hand_over));
}

}  // namespace hapair::drills
