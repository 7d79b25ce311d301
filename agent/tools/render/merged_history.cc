#include "agent/tools/render/merged_history.h"

#include <algorithm>
#include <set>

#include "agent/core/model/event_kinds.h"
#include "agent/tools/render/record_text.h"

namespace hapair::cli {

using control::v1::RecordEntry;
using control::v1::RecordsReply;

void align_clock(RecordsReply& partner, std::int64_t asked_wall_us, std::int64_t answered_wall_us) {
  const std::int64_t nearest_us =
      std::clamp(partner.now_wall_us(), asked_wall_us, std::max(asked_wall_us, answered_wall_us));
  for (RecordEntry& record : *partner.mutable_records())
    record.set_wall_us(record.wall_us() + nearest_us - partner.now_wall_us());
}

std::vector<NodeEvent> merge_events(const RecordsReply& own, const RecordsReply& partner) {
  std::vector<NodeEvent> events;
  auto theirs = partner.records().begin();
  for (const RecordEntry& record : own.records()) {
    for (; theirs != partner.records().end() && theirs->wall_us() < record.wall_us(); ++theirs)
      events.push_back({partner.node(), *theirs});
    events.push_back({own.node(), record});
  }
  for (; theirs != partner.records().end(); ++theirs) events.push_back({partner.node(), *theirs});
  return events;
}

std::string node_event_line(const NodeEvent& event, std::size_t node_columns, const Style& style) {
  return padded(event.node, node_columns + 2) + event_line(event.record, style);
}

RecordsReply related_events(const std::vector<const RecordEntry*>& decision, const RecordsReply& partner) {
  constexpr std::int64_t kMarginUs = 250'000;
  std::set<std::string> pools;
  for (const RecordEntry* record : decision) pools.insert(record->pool());
  std::set<std::uint64_t> related;
  for (const RecordEntry& record : partner.records()) {
    const bool meanwhile = record.wall_us() >= decision.front()->wall_us() - kMarginUs &&
                           record.wall_us() <= decision.back()->wall_us() + kMarginUs;
    const bool concerns = record.pool().empty()
                              ? record.kind() == event_kind::kVerdict || record.kind() == event_kind::kShutdown
                              : pools.contains(record.pool());
    if (meanwhile && concerns && record.decision() != 0) related.insert(record.decision());
  }
  RecordsReply reply;
  reply.set_node(partner.node());
  for (const RecordEntry& record : partner.records()) {
    if (related.contains(record.decision())) *reply.add_records() = record;
  }
  return reply;
}

}  // namespace hapair::cli
