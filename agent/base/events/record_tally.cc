#include "agent/base/events/record_tally.h"

#include <algorithm>
#include <utility>

#include "agent/base/events/histogram.h"
#include "agent/core/model/event_kinds.h"
#include "agent/core/model/transitions.h"
#include "agent/core/ownership/permit.h"

namespace hapair::agent {
namespace {

using control::v1::RecordEntry;
using control::v1::Tally;

constexpr std::uint64_t kMs = 1'000'000;
// The buckets range from an instant transition to the check of a large file system.
constexpr std::array<std::uint64_t, 15> kStepBounds{
    1 * kMs,     5 * kMs,     10 * kMs,    25 * kMs,     50 * kMs,     100 * kMs,    250 * kMs,    500 * kMs,
    1'000 * kMs, 2'500 * kMs, 5'000 * kMs, 10'000 * kMs, 30'000 * kMs, 60'000 * kMs, 120'000 * kMs};

constexpr std::string_view kOperator = "operator";  // the device name under which confirm-down is counted

std::string_view field_of(const RecordEntry& record, std::string_view name) {
  for (const auto& field : record.fields()) {
    if (field.name() == name) return field.value();
  }
  return {};
}

// The states that a pool passes through before it is served, which `hapair why` shows as steps.
bool is_step(std::string_view state) {
  static constexpr std::array kSteps{PoolState::asking,  PoolState::requesting, PoolState::claiming,
                                     PoolState::fencing, PoolState::acquiring,  PoolState::starting};
  return std::ranges::any_of(kSteps, [state](PoolState each) { return text_of(each) == state; });
}

// True for a takeover without the owner's consent.
bool is_failover(std::string_view permit) {
  return permit != text_of(PermitKind::released) && permit != text_of(PermitKind::held);
}

void count(google::protobuf::Map<std::string, std::uint64_t>& counts, std::string_view word) {
  ++counts[std::string(word)];
}

control::v1::PoolTally& pool_in(Tally& tally, const std::string& pool) {
  for (auto& each : *tally.mutable_pools()) {
    if (each.pool() == pool) return each;
  }
  control::v1::PoolTally& added = *tally.add_pools();
  added.set_pool(pool);
  return added;
}

control::v1::FenceTally& fence_in(Tally& tally, std::string_view device) {
  for (auto& each : *tally.mutable_fences()) {
    if (each.device() == device) return each;
  }
  // Count all operators under one name.
  if (device != kOperator) return fence_in(tally, kOperator);
  control::v1::FenceTally& added = *tally.add_fences();
  added.set_device(std::string(kOperator));
  return added;
}

// Counts a decision by its first event. If that is evidence, the trigger is a verdict, which is logged after it.
void count_decision(const RecordEntry& record, Tally& tally) {
  if (record.decision() <= tally.last_decision()) return;
  tally.set_last_decision(record.decision());
  const std::string_view event = field_of(record, "event");
  count(*tally.mutable_decisions(), record.kind() == event_kind::kEvidence ? "verdict"
                                    : !event.empty()                       ? event
                                                                           : record.kind());
}

void count_step(bool failover, const std::string& name, Duration took, Tally& tally) {
  for (auto& each : *tally.mutable_steps()) {
    if (each.failover() == failover && each.step() == name) return observe(took, *each.mutable_took());
  }
  control::v1::StepTally& added = *tally.add_steps();
  added.set_failover(failover);
  added.set_step(name);
  *added.mutable_took() = empty_histogram(kStepBounds);
  observe(took, *added.mutable_took());
}

}  // namespace

void count_record(const RecordEntry& record, Tally& tally) {
  tally.set_last_record(record.number());
  count_decision(record, tally);
  const std::string& kind = record.kind();
  if (std::ranges::find(kRefusalKinds, kind) != kRefusalKinds.end()) count(*tally.mutable_refusals(), kind);
  if (kind == event_kind::kVerdict) count(*tally.mutable_verdicts(), field_of(record, "verdict"));
  if (kind == event_kind::kEvidence) {
    const std::string_view channel = field_of(record, "channel");
    count(*tally.mutable_evidence(), channel.substr(0, channel.find(' ')));
  }
  if (kind == event_kind::kPermit) count(*pool_in(tally, record.pool()).mutable_permits(), field_of(record, "permit"));
  if (kind == event_kind::kFenceConfirmed || kind == event_kind::kFenceFailed) {
    count(*fence_in(tally, field_of(record, "device")).mutable_results(), field_of(record, "result"));
  }
  note_failover(record, tally);
}

void note_failover(const RecordEntry& record, Tally& tally) {
  if (record.kind() != event_kind::kPoolServing || !is_failover(field_of(record, "permit"))) return;
  pool_in(tally, record.pool()).set_failover_wall_us(record.wall_us());
}

StepTimes::Way& StepTimes::way_of(const std::string& pool) {
  const auto it = std::ranges::find(ways_, pool, &Way::pool);
  if (it != ways_.end()) return *it;
  return ways_.emplace_back(Way{pool, {}, {}, {}});
}

void StepTimes::follow(const RecordEntry& record, Tally& tally) {
  if (record.kind() == event_kind::kEvidence || record.kind() == event_kind::kVerdict) return note_verdict(record);
  if (record.kind() == event_kind::kPoolState) return follow_pool(record);
  if (record.kind() != event_kind::kPoolServing) return;
  const std::vector<Step> steps = std::exchange(way_of(record.pool()).steps, {});
  const std::string_view permit = field_of(record, "permit");
  if (steps.empty() || permit == text_of(PermitKind::held)) return;  // not a takeover
  Duration all{};
  for (const Step& step : steps) {
    all += step.took;
    count_step(is_failover(permit), step.name, step.took, tally);
  }
  count_step(is_failover(permit), "all", all, tally);
}

void StepTimes::note_verdict(const RecordEntry& record) {
  const Instant when = instant_of_ns(record.when_ns());
  if (record.decision() != seen_decision_) first_evidence_ = when;
  seen_decision_ = record.decision();
  first_evidence_ = std::min(first_evidence_, when);
  verdict_since_ = when;
}

void StepTimes::follow_pool(const RecordEntry& record) {
  const Instant when = instant_of_ns(record.when_ns());
  const std::string from(field_of(record, "from"));
  Way& way = way_of(record.pool());
  const std::string to(field_of(record, "to"));
  if (is_step(from) && way.state == from) {
    way.steps.push_back({from, when - way.since});
  } else {
    way.steps.clear();
    if (to == text_of(PoolState::claiming) && record.decision() == seen_decision_) {
      way.steps.push_back({"detecting", verdict_since_ - first_evidence_});
      way.steps.push_back({"holding", when - verdict_since_});
    }
  }
  way.state = to;
  way.since = when;
}

}  // namespace hapair::agent
