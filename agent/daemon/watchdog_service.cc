#include "agent/daemon/watchdog_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "agent/base/os/folders.h"
#include "agent/base/os/machine_identity.h"
#include "agent/base/os/printable.h"

namespace hapair::agent {
namespace {

std::string driver_of(std::string_view device) {
  std::error_code ignored;
  const std::string name = std::filesystem::canonical(device, ignored).filename();
  return value_in("/sys/class/watchdog/" + (name == "watchdog" ? "watchdog0" : name) + "/identity");
}

}  // namespace

WatchdogService::WatchdogService(TrustStore& store, Report report, LogEvent log_event)
    : store_(store), report_(std::move(report)), log_event_(std::move(log_event)) {}

void WatchdogService::on_changed(const ccm::WatchdogStanding& standing, const std::optional<Instant>& fed_until) {
  if (standing.armed && (!standing_.armed || standing.timeout != standing_.timeout)) {
    driver_ = driver_of(ccm::name_in(standing.device));
    const std::string text = fmt::format("watchdog\n{}{}\n{}\n", machine_identity(), driver_, standing.timeout.count());
    identity_ = ccm::digest_of(std::as_bytes(std::span(text)));
  }
  standing_ = standing;
  fed_until_ = fed_until;
  report_(preconditions());
}

std::optional<Duration> WatchdogService::measured_reset() const {
  const TrustEntry entry = store_.get(identity_);
  if (!standing_.armed || entry.trust != Trust::trusted) return std::nullopt;
  return entry.off_10ms * kStoredOffUnit;
}

// A container's watchdog is hapair's own program, which the tests cover.
LeasePreconditions WatchdogService::preconditions() const {
  const std::optional<Duration> reset = measured_reset();
  return {.watchdog = standing_.armed,
          .tested = standing_.armed && (standing_.container || reset),
          .bound = reset ? std::max(standing_.bound, ccm::reset_bound_of(*reset)) : standing_.bound,
          .fed_until = fed_until_};
}

CommandReply WatchdogService::record(std::optional<Duration> reset, const std::string& by) {
  if (!standing_.armed)
    return {.accepted = false, .text = "this node has no armed watchdog; see hapair status --verbose"};
  if (standing_.container) return {.accepted = false, .text = "a container's watchdog needs no test"};
  if (reset > kLongestStoredOff) return {.accepted = false, .text = "a watchdog must reset within 10 minutes"};
  store_.put({.device = identity_,
              .trust = reset ? Trust::trusted : Trust::unverified,
              .off_10ms = reset ? stored_time(*reset) : std::uint16_t{0}});
  const std::string title = fmt::format("the watchdog {} ({}, timeout {:g} s)", ccm::name_in(standing_.device),
                                        printable_line(driver_), ms_of(standing_.timeout) / 1000);
  const std::string text = reset ? fmt::format("{} counts as tested: it resets this machine {:g} s after its last feed",
                                               title, ms_of(*reset) / 1000)
                                 : title + " counts as untested, so no lease relies on it";
  log_event_(Severity::notice, "watchdog-tested", fmt::format("{}; recorded by {}", text, by));
  report_(preconditions());
  return {.accepted = true, .text = text};
}

void WatchdogService::describe(bool partner_can_test, control::v1::WatchdogStatus& status) const {
  if (!standing_.armed) return;
  const LeasePreconditions known = preconditions();
  const auto whole_ms = [](Duration time) { return static_cast<std::uint64_t>(time / std::chrono::milliseconds(1)); };
  status.set_untested(!known.tested);
  status.set_awaits_test(!known.tested && partner_can_test);
  status.set_reset_ms(whole_ms(measured_reset().value_or(Duration{})));
  status.set_bound_ms(whole_ms(known.bound));
  status.set_driver(printable_line(driver_));
}

}  // namespace hapair::agent
