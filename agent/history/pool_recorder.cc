#include "agent/history/pool_recorder.h"

#include <algorithm>
#include <utility>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/service_state.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::history {
namespace {

using agent::PoolState;
using agent::ServiceState;
using control::v1::PoolStatus;
using control::v1::StatusReply;
using heartbeat::Verdict;
using v1::Span;

constexpr Duration kLongestPause = std::chrono::milliseconds(2500);  // after a longer one, the time between is unknown
constexpr std::int64_t kClockJumpUs = 500'000;
constexpr std::size_t kCommandsKept = 32;
constexpr std::size_t kCausesKept = 8;

std::int64_t microseconds_in(Duration time) { return time / std::chrono::microseconds(1); }

bool is_silent(const std::string& verdict) {
  return verdict == Verdict::unreachable || verdict == Verdict::hung || verdict == Verdict::panicked ||
         verdict == Verdict::rebooted;
}

bool is_claimed(const PoolStatus& pool) {
  return pool.state() == PoolState::claiming || pool.state() == PoolState::fencing;
}

bool is_unmonitored(const StatusReply& status, const PoolStatus& pool) {
  const auto hold =
      pool.state() == PoolState::serving ? agent::Inhibited::maintenance : agent::Inhibited::partner_maintenance;
  return pool.maintenance() ||
         std::ranges::any_of(status.inhibitions(), [hold](const auto& each) { return each.what() == hold; });
}

// Empty if this node does not know.
std::optional<Span::State> span_state(const StatusReply& status, int index) {
  const PoolStatus& pool = status.pools(index);
  const std::string& service = status.health().pools(index).state();
  if (service == ServiceState::unknown) {
    const std::string& verdict = status.partner_status().verdict();
    const bool partner_gone = is_silent(verdict) || verdict == Verdict::leaving;
    return is_claimed(pool) || (partner_gone && pool.state() == PoolState::elsewhere) ? std::optional(Span::DOUBTFUL)
                                                                                      : std::nullopt;
  }
  if (service != ServiceState::serving) return Span::DOWN;
  const bool here = pool.state() == PoolState::serving;
  if (here && pool.replication().writes_held()) return Span::DOWN;
  if (is_unmonitored(status, pool)) return std::nullopt;
  return here && !pool.network_problem().empty() ? Span::DOUBTFUL : Span::SERVED;
}

}  // namespace

void PoolRecorder::note(const control::v1::RecordEntry& event) {
  if (const std::string by = event_field(event, "by"); !by.empty() && event.decision() != 0) {
    if (commands_.empty() || commands_.back().decision != event.decision())
      commands_.push_back({event.decision(), by, {}});
    if (event.kind() == "reason") commands_.back().reason = event_field(event, "reason");
    if (commands_.size() > kCommandsKept) commands_.pop_front();
  }
  if (event.kind() == event_kind::kPoolState && event_field(event, "event") == agent::PoolEvent::partner_back)
    pools_[event.pool()].causes.clear();
  if (auto cause = cause_in(event, nodes_)) {
    std::deque<v1::Cause>& causes = pools_[event.pool()].causes;
    causes.push_back(std::move(*cause));
    if (causes.size() > kCausesKept) causes.pop_front();
  }
}

void PoolRecorder::observe(const Moment& moment, const StatusReply& status) {
  const Duration pause = moment.now - last_.value_or(moment).now;
  const std::int64_t jump_us = moment.wall_us - last_.value_or(moment).wall_us - microseconds_in(pause);
  const bool interrupted = pause > kLongestPause || std::abs(jump_us) > kClockJumpUs;
  for (auto& [name, pool] : pools_) {
    if (pool.open && (interrupted || std::ranges::count(status.pools(), name, &PoolStatus::name) == 0))
      close(pool, pool.open->to_wall_us());
  }
  if (interrupted) silent_since_us_.reset();
  last_ = moment;
  follow_partner(moment, status);
  for (int i = 0; i < std::min(status.pools_size(), status.health().pools_size()); ++i)
    observe_pool(moment.wall_us, status, i);
}

void PoolRecorder::follow_partner(const Moment& moment, const StatusReply& status) {
  const control::v1::PartnerStatus& partner = status.partner_status();
  if (!is_silent(partner.verdict())) return silent_since_us_.reset();
  if (silent_since_us_) return;
  const Instant since = std::min(instant_of_ns(partner.since_ns()), moment.partner_heard.value_or(moment.now));
  silent_since_us_ = moment.wall_us - microseconds_in(moment.now - since);
}

void PoolRecorder::observe_pool(std::int64_t now_us, const StatusReply& status, int index) {
  const PoolStatus& seen = status.pools(index);
  const control::v1::PoolSummary& summary = status.health().pools(index);
  const auto state = span_state(status, index);
  const std::string owner = state == Span::SERVED ? summary.node() : "";
  Pool& pool = pools_[seen.name()];
  pool.was_served |= state == Span::SERVED;
  // A new pool's first start is no outage.
  if (!pool.was_served && !pool.open && seen.epoch() <= 1 && !seen.stopped() && !seen.failed_here() &&
      !seen.failed_on_partner())
    return;
  std::int64_t from_us = now_us;
  if (pool.open && (state != pool.open->state() || owner != pool.open->owner())) {
    // A pool of a failed partner has not been served since the last heartbeat.
    if (pool.open->owner() == nodes_.partner && silent_since_us_)
      from_us = std::clamp(*silent_since_us_, pool.open->from_wall_us(), now_us);
    close(pool, from_us);
  }
  if (!state) return;
  if (!pool.open) {
    Span& span = pool.open.emplace();
    span.set_pool(seen.name());
    span.set_from_wall_us(from_us);
    span.set_state(*state);
    span.set_owner(owner);
    if (state == Span::DOUBTFUL && seen.state() != PoolState::serving)
      *span.mutable_cause() = cause_of_doubt(status, seen);
  }
  pool.open->set_to_wall_us(now_us);
  if (state == Span::DOWN) {
    // A claim explains nothing while it can be withdrawn.
    for (; !pool.causes.empty() && !is_claimed(seen); pool.causes.pop_front())
      explain(pool, now_us, pool.causes.front());
    explain(pool, now_us, cause_in(status, seen));
  } else if (state == Span::SERVED && (seen.state() == PoolState::serving || seen.state() == PoolState::elsewhere)) {
    pool.causes.clear();
  }
}

// The first cause stands, but a failure ends a planned outage and begins an unplanned one.
void PoolRecorder::explain(Pool& pool, std::int64_t now_us, v1::Cause cause) {
  const auto command = std::ranges::find(commands_, cause.decision(), &Command::decision);
  const bool fails = pool.open->cause().kind() == v1::Cause::PLANNED && cause.kind() == v1::Cause::UNPLANNED;
  if (command != commands_.end() && !fails) {
    cause.set_by(command->by);
    cause.set_reason(command->reason);
  }
  if (fails && pool.open->from_wall_us() < now_us) {
    ended_.push_back(*pool.open);
    pool.open->set_from_wall_us(now_us);
  }
  v1::Cause& known = *pool.open->mutable_cause();
  if (fails || known.kind() == v1::Cause::UNKNOWN) {
    known = fails ? v1::Cause() : known;
    known.MergeFrom(cause);
  } else if (known.text() == cause.text()) {
    if (known.by().empty()) known.set_by(cause.by());
    if (known.reason().empty()) known.set_reason(cause.reason());
    if (known.decision() == 0) known.set_decision(cause.decision());
  }
}

void PoolRecorder::close(Pool& pool, std::int64_t at_us) {
  pool.open->set_to_wall_us(at_us);
  ended_.push_back(std::move(*pool.open));
  pool.open.reset();
}

std::vector<Span> PoolRecorder::take() {
  std::vector<Span> spans = std::exchange(ended_, {});
  for (const auto& [name, pool] : pools_) {
    if (pool.open) spans.push_back(*pool.open);
  }
  return spans;
}

}  // namespace hapair::history
