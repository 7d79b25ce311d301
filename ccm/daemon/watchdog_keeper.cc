#include "ccm/daemon/watchdog_keeper.h"

#include <algorithm>
#include <cerrno>
#include <string_view>

#include "ccm/base/say.h"

namespace hapair::ccm {
namespace {

constexpr Duration kRetry = std::chrono::seconds(1);
constexpr Duration kLongestTimeout = std::chrono::minutes(10);  // as for ccm.watchdog.timeout_ms
// If the watchdog has not answered by then, a warning is logged and the wait continues.
constexpr Duration kAnswerTimeout = std::chrono::milliseconds(250);

std::uint32_t whole_ms(Duration time) {
  return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

std::string end_of(const WatchdogSelfLayout& self) { return std::string(end_by(static_cast<WatchdogKind>(self.kind))); }

std::string seconds_text(Duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(time).count()) + " s";
}

}  // namespace

std::optional<WatchdogConfig> watchdog_to_hold(const std::optional<WatchdogConfig>& configured,
                                               const RunningWatchdog& running) {
  if (running.timeout_ms == 0) return configured;
  return WatchdogConfig{.device = std::string(name_in(running.device)),
                        .timeout = std::chrono::milliseconds(running.timeout_ms),
                        .pretimeout = std::chrono::milliseconds(running.pretimeout_ms),
                        .container_covers_pools = configured && configured->container_covers_pools};
}

WatchdogKeeper::WatchdogKeeper(const std::optional<WatchdogConfig>& config, Duration pace, Watchdog& device,
                               FedUntilTable table, RunningWatchdog& running, WatchdogPreconditions ground,
                               const Clock& clock)
    : config_(config),
      pace_(pace),
      device_(&device),
      running_(&running),
      preconditions_(ground),
      clock_(&clock),
      feed_(table) {
  if (!config_) return;
  put_name(self_.device, config_->device);
  self_.state = static_cast<std::uint8_t>(WatchdogState::absent);
  self_.wanted_ms = whole_ms(config_->timeout);
}

void WatchdogKeeper::turn() {
  if (!config_) return;
  show_first();
  const Instant now = clock_->now();
  if (starved_) return;
  log_overdue(feed_.overdue(now));
  switch (feed_.at(now)) {
    case Feeding::no_device:
      if (asked_at_) return wait_for_answer(now);
      if (now >= next_try_) take_up(now);
      return;
    case Feeding::due:
      return feed(now);
    case Feeding::not_yet:
    case Feeding::overdue:
      return;
  }
}

// Records the watchdog as running. Call it before opening the device, which may start the timer.
void WatchdogKeeper::note_running() {
  put_name(running_->device, config_->device);
  running_->pretimeout_ms = whole_ms(config_->pretimeout);
  running_->timeout_ms = whole_ms(config_->timeout);
}

void WatchdogKeeper::show_first() {
  const auto first = feed_.first();
  self_.fed_until_ns = first ? first->until_ns : kSaysNothing;
  self_.fed_for = first ? first->name : ClientName{};
}

void WatchdogKeeper::log_overdue(bool overdue) {
  if (overdue == overdue_logged_) return;
  overdue_logged_ = overdue;
  if (!held_) return;  // take_up() reports this when it tries to open the device
  const std::string device = "the watchdog " + config_->device;
  if (!overdue) return say(5, "ccmd: " + device + " is fed again, because the consumer renewed its deadline");
  say(2, "ccmd: the deadline of consumer " + std::string(name_in(self_.fed_for)) + " has passed: " + device +
             " is no longer fed and " + end_of(self_) + " within " +
             seconds_text(std::chrono::milliseconds(self_.timeout_ms)) +
             ", unless that consumer renews the deadline or stops serving");
}

// Opening the device feeds it, which must not happen after a client's deadline.
void WatchdogKeeper::take_up(Instant now) {
  next_try_ = now + kRetry;
  if (feed_.overdue(now)) return fail(WatchdogState::absent, {WatchdogProblem::time_has_passed, 0});
  if (!preconditions_.kept) return fail(WatchdogState::absent, {WatchdogProblem::not_kept, 0});
  ran_before_ = running_->timeout_ms != 0;
  note_running();
  const Watchdog::Answer answer = device_->hold(config_->timeout, config_->pretimeout, now);
  if (!answer) return cannot_hold(answer.error());
  if (*answer) return took_up(**answer, now);
  asked_at_ = now;
}

// Send the hold request only once, however long the answer takes. A second request would restart the timer.
void WatchdogKeeper::wait_for_answer(Instant now) {
  const Instant asked = *asked_at_;
  const Watchdog::Answer answer = device_->look();
  if (answer && !*answer) {
    if (now - asked >= kAnswerTimeout) fail(WatchdogState::absent, {WatchdogProblem::cannot_open, ETIMEDOUT});
    return;
  }
  asked_at_.reset();
  if (!answer) return cannot_hold(answer.error());
  took_up(**answer, asked);
}

void WatchdogKeeper::cannot_hold(const WatchdogFault& fault) {
  if (!ran_before_) running_->timeout_ms = 0;
  fail(WatchdogState::absent, fault);
}

void WatchdogKeeper::took_up(const Watchdog::Held& held, Instant decided) {
  held_ = true;
  reported_.reset();
  feed_.device_is_held(held.timeout, decided);
  self_.timeout_ms = whole_ms(held.timeout);
  self_.pretimeout_ms = whole_ms(held.pretimeout);
  self_.cannot_stop = held.can_stop ? 0 : 1;
  self_.kind = static_cast<std::uint8_t>(held.kind);
  self_.fed_at_ns = ns_of(decided);
  say(5, "ccmd: the watchdog " + config_->device + " is active; without a feed it " + end_of(self_) + " after " +
             seconds_text(held.timeout) + (held.can_stop ? "" : "; it cannot be stopped (nowayout)"));
  if (config_->pretimeout != held.pretimeout) {
    say(4, "ccmd: the watchdog " + config_->device + " does not support a pretimeout of " +
               seconds_text(config_->pretimeout) + " (it uses " + seconds_text(held.pretimeout) +
               "); there may be no warning before a reset");
  }
  unfit_ = unfitness_of(held);
  succeed();
}

// Clients rely on the timeout that the driver has granted, so it may differ from the requested one.
WatchdogProblem WatchdogKeeper::unfitness_of(const Watchdog::Held& held) const {
  if (!held.resets) return WatchdogProblem::alarm_only;
  if (held.timeout > kLongestTimeout || held.timeout < kPacesPerWatchdogTimeout * pace_) {
    return WatchdogProblem::other_timeout;
  }
  if (!held.hardware) return WatchdogProblem::software;
  if (held.kind == WatchdogKind::container) {
    if (preconditions_.kernels_boot_id) return WatchdogProblem::hosts_boot_id;
    if (!config_->container_covers_pools) return WatchdogProblem::processes_only;
  }
  return held.outlives_holder ? WatchdogProblem::none : WatchdogProblem::ends_with_ccm;
}

void WatchdogKeeper::feed(Instant now) {
  const int error = device_->feed(now);
  const Instant after = clock_->now();
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(after - now).count();
  self_.slowest_feed_us = std::max(self_.slowest_feed_us, static_cast<std::uint32_t>(std::max<std::int64_t>(took, 0)));
  if (error != 0 && error != kFeedBeforeUnanswered) {  // retried at the next heartbeat
    fail(WatchdogState::unfit, {WatchdogProblem::feed_refused, error});
    if (error != ENODEV) return;
    device_->leave_running();
    feed_.device_is_lost();
    held_ = false;
    self_.timeout_ms = self_.pretimeout_ms = 0;
    self_.state = static_cast<std::uint8_t>(WatchdogState::absent);
    return;
  }
  feed_.fed(now);
  self_.fed_at_ns = ns_of(now);
  ++self_.feeds;
  if (error == kFeedBeforeUnanswered) return fail(WatchdogState::unfit, {WatchdogProblem::unanswered, 0});
  succeed();
}

// Logs each fault once.
void WatchdogKeeper::fail(WatchdogState state, const WatchdogFault& fault) {
  self_.state = static_cast<std::uint8_t>(state);
  self_.problem = static_cast<std::uint8_t>(fault.problem);
  self_.error = fault.error;
  if (reported_ == fault) return;
  reported_ = fault;
  const bool tried_again = state == WatchdogState::absent || fault.problem == WatchdogProblem::feed_refused;
  say(4, "ccmd: the configured watchdog is not protecting this node: " + problem_of(self_) +
             (tried_again ? "; retrying automatically" : ""));
}

void WatchdogKeeper::succeed() {
  if (unfit_ != WatchdogProblem::none) return fail(WatchdogState::unfit, {unfit_, 0});
  self_.state = static_cast<std::uint8_t>(WatchdogState::armed);
  self_.problem = static_cast<std::uint8_t>(WatchdogProblem::none);
  self_.error = 0;
  if (!reported_) return;
  reported_.reset();
  say(5, "ccmd: the watchdog " + config_->device + " accepts feeds again");
}

// Records an expired deadline, so that a restarted ccmd does not feed either. If the table is full, that is lost.
std::optional<Duration> WatchdogKeeper::starve() {
  if (!held_) return std::nullopt;
  starved_ = true;
  ClientName name{};
  put_name(name, kStarvedFor);
  (void)feed_.take(name, ns_of(clock_->now()));
  show_first();
  return reset_bound_of(std::chrono::milliseconds(self_.timeout_ms));
}

// Handles an exit while the hold request is unanswered. The stop request queues behind it and may fail, so the watchdog
// stays recorded as running, and the next ccmd feeds it.
void WatchdogKeeper::end_unanswered() {
  asked_at_.reset();
  if (feed_.first()) return device_->leave_running();
  device_->stop();
  say(4, "ccmd is exiting, and the watchdog " + config_->device + " did not confirm the request to stop");
}

void WatchdogKeeper::end() {
  if (asked_at_) return end_unanswered();
  if (!held_) return;
  held_ = false;
  feed_.device_is_lost();
  const std::string device = "the watchdog " + config_->device;
  const std::string resets = " " + end_of(self_) + " in " + seconds_text(std::chrono::milliseconds(self_.timeout_ms)) +
                             " unless ccmd restarts by then";
  if (starved_) {
    say(0, "ccmd is exiting after a poison order that was not obeyed in time: " + device + " will reset this node");
    return device_->leave_running();
  }
  if (const auto first = feed_.first()) {
    say(4, "ccmd is exiting while consumer " + std::string(name_in(first->name)) +
               " relies on the watchdog: " + device + resets);
    return device_->leave_running();
  }
  if (self_.cannot_stop != 0) {
    say(4, "ccmd is exiting, and " + device + " cannot be stopped (nowayout): it" + resets);
    return device_->leave_running();
  }
  device_->stop();
  running_->timeout_ms = 0;
  say(5, "ccmd: " + device + " is stopped");
}

}  // namespace hapair::ccm
