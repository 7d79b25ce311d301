#include "agent/tools/drills/watchdog_injector.h"

#include <unistd.h>

#include <thread>
#include <utility>

#include "agent/base/os/run_to_end.h"
#include "ccm/client/client.h"

namespace hapair::drills {
namespace {

constexpr Duration kCcmdTimeout = std::chrono::seconds(5);
constexpr Duration kCcmdPoll = std::chrono::milliseconds(20);

class WatchdogInjector final : public FaultInjector {
 public:
  WatchdogInjector(ccm::Client ccmd, std::string systemctl, Duration timeout)
      : ccmd_(std::move(ccmd)), systemctl_(std::move(systemctl)), timeout_(timeout) {}

  // A stopped hapaird has also disconnected its DRBD copies, so the reset holds none of the partner's writes.
  Done inject() override {
    due_ = true;
    if (Done stopped = control_hapaird("stop"); !stopped) return stopped;
    ::sync();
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
    return control_hapaird("start");
  }

  [[nodiscard]] std::optional<Instant> last_feed() const override { return last_feed_; }

 private:
  [[nodiscard]] Done control_hapaird(const char* action) const {
    const agent::ProcessResult result = agent::run_tool({systemctl_, action, "hapaird"}, timeout_);
    if (result.succeeded()) return {};
    return std::unexpected(std::string("systemctl ") + action + " hapaird: " + agent::objection_of(result, "it"));
  }

  ccm::Client ccmd_;
  std::string systemctl_;
  Duration timeout_;
  std::optional<Instant> last_feed_;
  std::uint64_t beat_ = 0;
  bool due_ = false;
};

}  // namespace

std::expected<std::unique_ptr<FaultInjector>, std::string> watchdog_injector(const InjectorContext& place) {
  std::string systemctl = agent::program_named("systemctl");
  if (systemctl.empty()) return std::unexpected(std::string("this drill stops hapaird with systemctl"));
  if (!place.config.hand_over_at_shutdown)
    return std::unexpected(std::string("with shutdown.hand_over off, the reset would interrupt the pools"));
  auto ccmd = ccm::Client::connect(place.config.pair.ccm_socket(), "drill", Duration{}, kCcmdTimeout);
  if (!ccmd) return std::unexpected(ccmd.error().text);
  return std::make_unique<WatchdogInjector>(std::move(*ccmd), std::move(systemctl), place.drills.longest);
}

}  // namespace hapair::drills
