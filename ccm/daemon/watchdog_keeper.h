// Opens the node's watchdog, feeds it while WatchdogFeed allows, and reports its faults. No device fault stops ccmd.
// It is safe for the real-time loop, except when opening a device, which is retried once a second. A container's
// watchdog is opened asynchronously.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ccm/base/time.h"
#include "ccm/config/pair_config.h"
#include "ccm/server/client_registry.h"
#include "ccm/watchdog/feed.h"
#include "ccm/watchdog/watchdog.h"

namespace hapair::ccm {

// The configured watchdog, unless one with another path or timeout is still running since earlier in this boot.
// container_covers_pools always comes from the configuration.
std::optional<WatchdogConfig> watchdog_to_hold(const std::optional<WatchdogConfig>& configured,
                                               const RunningWatchdog& running);

struct WatchdogPreconditions {
  bool kept = true;              // the clients' deadlines and the running watchdog are recorded across restarts
  bool kernels_boot_id = false;  // this node's boot ID is the kernel's, not a container's
};

class WatchdogKeeper final : public FedUntilTaker {
 public:
  // Without `config`, it only records the clients' deadlines. All references must outlive this.
  WatchdogKeeper(const std::optional<WatchdogConfig>& config, Duration pace, Watchdog& device, FedUntilTable table,
                 RunningWatchdog& running, WatchdogPreconditions ground, const Clock& clock);

  bool take(const ClientName& name, std::int64_t until_ns) override { return feed_.take(name, until_ns); }
  [[nodiscard]] std::int64_t standing(const ClientName& name) const override { return feed_.standing(name); }
  // Call at each heartbeat, after reading the clients' deadlines.
  void turn();
  // Stops feeding for the rest of this boot, even if ccmd restarts. Returns the longest time until the reset, or empty
  // if no watchdog is held.
  std::optional<Duration> starve();
  // On a clean exit, stops the device unless a client still has a deadline.
  void end();

  [[nodiscard]] const WatchdogSelfLayout& self() const { return self_; }

 private:
  void end_unanswered();
  void note_running();
  void show_first();
  void log_overdue(bool overdue);
  void take_up(Instant now);
  void wait_for_answer(Instant now);
  void cannot_hold(const WatchdogFault& fault);
  void took_up(const Watchdog::Held& held, Instant decided);
  void feed(Instant now);
  [[nodiscard]] WatchdogProblem unfitness_of(const Watchdog::Held& held) const;
  void fail(WatchdogState state, const WatchdogFault& fault);
  void succeed();

  std::optional<WatchdogConfig> config_;
  Duration pace_;
  Watchdog* device_;
  RunningWatchdog* running_;
  WatchdogPreconditions preconditions_;
  const Clock* clock_;
  WatchdogFeed feed_;
  WatchdogSelfLayout self_{};
  Instant next_try_;
  WatchdogProblem unfit_ = WatchdogProblem::none;  // why the held device is unsuitable
  std::optional<WatchdogFault> reported_;          // the last fault that was logged
  bool held_ = false;
  bool starved_ = false;
  std::optional<Instant> asked_at_;  // when the pending hold request was sent
  bool ran_before_ = false;          // the watchdog was running before that request
  bool overdue_logged_ = false;
};

}  // namespace hapair::ccm
