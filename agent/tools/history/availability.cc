#include "agent/tools/history/availability.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace hapair::cli {
namespace {

using history::v1::Cause;
using history::v1::Outage;
using history::v1::PoolAvailability;
using history::v1::Span;

struct Sighting {
  const Span* span = nullptr;  // null: nobody has observed the pool
  const std::string* observer = nullptr;

  [[nodiscard]] bool is(Span::State state) const { return span != nullptr && span->state() == state; }
};

// A node knows best whether it serves a pool itself, and least whether its partner does.
int trust_in(const Sighting& seen) {
  if (seen.span == nullptr) return 0;
  if (seen.is(Span::SERVED)) return seen.span->owner() == *seen.observer ? 4 : 1;
  return seen.is(Span::DOWN) ? 3 : 2;
}

auto detail_of(const Sighting& seen) {
  const Cause& cause = seen.span == nullptr ? Cause::default_instance() : seen.span->cause();
  return std::tuple(cause.kind(), !cause.by().empty(), cause.decision() != 0);
}

bool has_decision(const Sighting& seen) { return std::get<2>(detail_of(seen)); }

// A time in which the best sighting does not change.
struct Segment {
  TimeRange time;
  Sighting seen;
  bool down = false;
  Sighting decided{};  // one with a decision; the node that knows the person may have made none
};

std::vector<Segment> segments_of(std::vector<Sighting> sightings, TimeRange range) {
  std::vector<std::int64_t> edges{range.from_us, range.to_us};
  for (const Sighting& seen : sightings)
    edges.insert(edges.end(), {seen.span->from_wall_us(), seen.span->to_wall_us()});
  std::ranges::sort(edges);
  edges.erase(std::ranges::unique(edges).begin(), edges.end());
  std::ranges::sort(sightings, {}, [](const Sighting& seen) { return seen.span->from_wall_us(); });
  std::vector<Segment> segments;
  std::vector<Sighting> active{Sighting{}};
  auto next = sightings.begin();
  for (std::size_t i = 0; i + 1 < edges.size(); ++i) {
    for (; next != sightings.end() && next->span->from_wall_us() <= edges[i]; ++next) active.push_back(*next);
    std::erase_if(active, [&](const Sighting& seen) { return seen.span && seen.span->to_wall_us() <= edges[i]; });
    const Sighting best =
        std::ranges::max(active, {}, [](const Sighting& seen) { return std::pair(trust_in(seen), detail_of(seen)); });
    segments.push_back(
        {{edges[i], edges[i + 1]}, best, best.is(Span::DOWN), std::ranges::max(active, {}, has_decision)});
  }
  return segments;
}

// Counts doubt as an outage if one follows, or if the owner is silent to this moment. It also fills the short gap that
// a handover leaves between the nodes' records.
void infer_outages(std::vector<Segment>& segments, std::int64_t now_us) {
  constexpr std::int64_t kLongestGapUs = 5'000'000;
  for (std::size_t i = segments.size(); i-- > 0;) {
    Segment& segment = segments[i];
    const bool down_next = i + 1 < segments.size() && segments[i + 1].down;
    if (segment.seen.is(Span::DOUBTFUL)) {
      segment.down = down_next || (segment.seen.span->has_cause() && segment.time.to_us >= now_us);
    } else if (segment.seen.span == nullptr && down_next && i > 0 &&
               segment.time.to_us - segment.time.from_us <= kLongestGapUs) {
      const Sighting& before = segments[i - 1].seen;
      segment.down = before.is(Span::DOWN) || before.is(Span::DOUBTFUL);
      if (segment.down) segment.seen = before;
    }
  }
}

// Joins neighboring segments. A failure in a planned outage begins another outage.
std::vector<Segment> outages_in(const std::vector<Segment>& segments) {
  std::vector<Segment> outages;
  for (const Segment& segment : segments) {
    if (!segment.down) continue;
    const bool continues = !outages.empty() && outages.back().time.to_us == segment.time.from_us &&
                           (outages.back().seen.span->cause().kind() != Cause::PLANNED ||
                            segment.seen.span->cause().kind() != Cause::UNPLANNED);
    if (!continues) {
      outages.push_back(segment);
      continue;
    }
    outages.back().time.to_us = segment.time.to_us;
    if (!has_decision(outages.back().decided)) outages.back().decided = segment.decided;
    if (detail_of(segment.seen) > detail_of(outages.back().seen)) outages.back().seen = segment.seen;
  }
  return outages;
}

std::int64_t overlap_us(TimeRange a, TimeRange b) {
  return std::max<std::int64_t>(std::min(a.to_us, b.to_us) - std::max(a.from_us, b.from_us), 0);
}

void add_outage(const Segment& found, TimeRange range, std::int64_t now_us, PoolAvailability& pool) {
  const std::int64_t within_us = overlap_us(found.time, range);
  if (within_us == 0) return;
  const Cause& cause = found.seen.span->cause();
  const bool planned = cause.kind() == Cause::PLANNED;
  if (planned) pool.set_planned_us(pool.planned_us() + within_us);
  if (cause.kind() == Cause::UNPLANNED) pool.set_unplanned_us(pool.unplanned_us() + within_us);
  if (!planned && cause.kind() != Cause::UNPLANNED) pool.set_unclassified_us(pool.unclassified_us() + within_us);
  Outage& outage = *pool.add_outages();
  outage.set_from_wall_us(found.time.from_us);
  outage.set_to_wall_us(found.time.to_us);
  outage.set_ongoing(found.time.to_us >= now_us);
  outage.set_kind(planned ? "planned" : cause.kind() == Cause::UNPLANNED ? "unplanned" : "unclassified");
  outage.set_cause(cause.text().empty() ? "no cause was recorded" : cause.text());
  outage.set_by(cause.by());
  outage.set_reason(cause.reason());
  const Sighting& decided = has_decision(found.seen) ? found.seen : found.decided;
  if (!has_decision(decided)) return;
  outage.set_node(*decided.observer);
  outage.set_decision(decided.span->cause().decision());
}

void add_period(const Segment& segment, TimeRange range, PoolAvailability& pool) {
  const std::int64_t within_us = overlap_us(segment.time, range);
  if (within_us == 0) return;
  const bool served = segment.seen.is(Span::SERVED);
  if (served) pool.set_served_us(pool.served_us() + within_us);
  if (!served && !segment.down) pool.set_unknown_us(pool.unknown_us() + within_us);
  const std::string state = served ? "served" : segment.down ? "outage" : "unknown";
  const std::string node = served ? segment.seen.span->owner() : "";
  if (pool.periods().empty() || pool.periods().rbegin()->state() != state || pool.periods().rbegin()->node() != node) {
    history::v1::Period& period = *pool.add_periods();
    period.set_from_wall_us(std::max(segment.time.from_us, range.from_us));
    period.set_state(state);
    period.set_node(node);
  }
  pool.mutable_periods()->rbegin()->set_to_wall_us(std::min(segment.time.to_us, range.to_us));
}

}  // namespace

history::v1::Query span_query(TimeRange range) {
  constexpr std::int64_t kMarginUs = 3'600'000'000;  // for the beginning and the cause of the first outage
  history::v1::Query query;
  query.set_from_wall_us(range.from_us - kMarginUs);
  query.set_to_wall_us(range.to_us);
  query.set_spans(true);
  return query;
}

history::v1::Availability availability_of(const std::vector<history::v1::NodeHistory>& nodes,
                                          std::vector<std::string> pools, TimeRange range, std::int64_t now_us) {
  range.to_us = std::max(range.from_us, std::min(range.to_us, now_us));
  std::map<std::string, std::vector<Sighting>> sightings;
  for (const history::v1::NodeHistory& node : nodes) {
    for (const Span& span : node.spans()) {
      sightings[span.pool()].push_back({&span, &node.node()});
      if (overlap_us({span.from_wall_us(), span.to_wall_us()}, range) > 0 &&
          std::ranges::count(pools, span.pool()) == 0)
        pools.push_back(span.pool());
    }
  }
  history::v1::Availability all;
  all.set_from_wall_us(range.from_us);
  all.set_to_wall_us(range.to_us);
  for (const std::string& name : pools) {
    PoolAvailability& pool = *all.add_pools();
    pool.set_name(name);
    std::vector<Segment> segments = segments_of(std::move(sightings[name]), range);
    infer_outages(segments, now_us);
    for (const Segment& segment : segments) add_period(segment, range, pool);
    for (const Segment& outage : outages_in(segments)) add_outage(outage, range, now_us, pool);
    if (const std::int64_t known_us =
            pool.served_us() + pool.planned_us() + pool.unplanned_us() + pool.unclassified_us();
        known_us > 0)
      pool.set_percent(100.0 * static_cast<double>(pool.served_us()) / static_cast<double>(known_us));
  }
  return all;
}

}  // namespace hapair::cli
