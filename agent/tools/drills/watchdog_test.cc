#include "agent/tools/drills/watchdog_test.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/base/os/run_to_end.h"
#include "agent/tools/drills/report.h"
#include "ccm/base/enum_text.h"
#include "ccm/wire/watchdog_layout.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {
namespace {

using heartbeat::Verdict;

constexpr Duration kLastingSilence = std::chrono::seconds(2);

// When the partner's heartbeats were found to have ended; empty while they arrive.
std::optional<Instant> silent_since(const control::v1::PartnerStatus& partner) {
  if (partner.verdict() != Verdict::unreachable && partner.verdict() != Verdict::hung) return std::nullopt;
  std::int64_t first_ns = partner.since_ns();
  for (const control::v1::Evidence& evidence : partner.because()) first_ns = std::min(first_ns, evidence.when_ns());
  return instant_of_ns(first_ns);
}

}  // namespace

WatchdogTest::WatchdogTest(const cli::Common& common, const agent::DrillConfig& drills, const Status& before)
    : common_(common),
      drills_(drills),
      partner_(before.node()),
      boot_id_(before.ccm().boot_id()),
      watchdog_(before.ccm().watchdog()) {}

// Too short a result would be unsafe. Either the heartbeats or the guardian may stall early, so the later one counts.
void WatchdogTest::watch(Instant last_feed, Instant until, const std::function<Instant()>& pump) {
  const SystemClock clock;
  const Duration timeout = std::chrono::milliseconds(watchdog_.timeout_ms());
  const Instant overdue = last_feed + 4 * timeout + std::chrono::seconds(10);
  std::optional<Instant> silent;
  while (clock.now() < std::min(until, overdue) || (silent && clock.now() < *silent + 2 * kLastingSilence)) {
    const Instant alive = pump();
    std::string ignored;
    const std::optional<Status> status = status_here(common_, ignored);
    if (!status) continue;
    if (status->last_fence().when_ns() > ns_of(last_feed)) {
      problem_ = partner_ + " was fenced during the test; repeat it";
      return;
    }
    const bool rebooted = status->partner_status().boot_id() != boot_id_ && !status->partner_status().boot_id().empty();
    if (!rebooted) silent = silent_since(status->partner_status());
    const Instant end = std::max(silent.value_or(clock.now()), alive);
    if (!rebooted && (!silent || clock.now() < end + kLastingSilence)) continue;
    // A pretimeout may end it at half the timeout. Anything earlier had another cause.
    if (end - last_feed >= timeout / 2) reset_ = end - last_feed;
    problem_ =
        partner_ + (reset_ ? " fell silent, but is not back" : " failed before its watchdog was due; repeat the test");
    return;
  }
  watched_ = clock.now() - last_feed;
  disproved_ = clock.now() >= overdue;
  problem_ = disproved_ ? "" : "the time for the test ran out; raise drills.longest_ms on both nodes";
}

bool WatchdogTest::record(const PairView& view) {
  if (recorded_ || (!reset_ && !disproved_)) return true;
  if (!view.there || view.there->ccm().watchdog().state() != ccm::WatchdogState::armed) return false;
  const control::v1::WatchdogStatus& now = view.there->ccm().watchdog();
  if (reset_ && (view.there->ccm().boot_id() == boot_id_ || now.driver() != watchdog_.driver() ||
                 now.timeout_ms() != watchdog_.timeout_ms())) {
    problem_ = partner_ + " fell silent, but is back without a reset, or with another watchdog; repeat the test";
    reset_.reset();
    return true;
  }
  std::vector<std::string> words{"hapair", "watchdog", reset_ ? "accept" : "forget"};
  if (reset_)
    words.push_back(fmt::format("--reset-ms={}", std::chrono::ceil<std::chrono::milliseconds>(*reset_).count()));
  const agent::ProcessResult result = agent::run_attached(on_partner(drills_, std::move(words)), kPartnerTimeout);
  recorded_ = result.succeeded();
  problem_ = recorded_ ? "" : "the result could not be recorded: " + agent::objection_of(result, "hapair watchdog");
  return recorded_;
}

void WatchdogTest::add_result(cli::Json& drill) const {
  drill["watchdog"] = {{"ok", passed()}, {"text", sentence()}};
  if (passed()) drill["watchdog"]["reset_ms"] = ms_of(*reset_);
}

std::string WatchdogTest::sentence() const {
  const std::string title = fmt::format("the watchdog of {} ({}, timeout {})", partner_, watchdog_.driver(),
                                        time_text(static_cast<double>(watchdog_.timeout_ms())));
  if (passed()) return fmt::format("{} reset it {} after the last feed", title, time_text(ms_of(*reset_)));
  if (!disproved_) return problem_;
  return fmt::format(
      "{} did not reset it within {}, so no lease relies on it. Enable it in the firmware, or choose another "
      "device{}{}",
      title, time_text(ms_of(watched_)), problem_.empty() ? "" : "; ", problem_);
}

}  // namespace hapair::drills
