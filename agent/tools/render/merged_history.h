// Both nodes' events on one timeline.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

struct NodeEvent {
  std::string node;
  control::v1::RecordEntry record;
};

// Converts the partner's event times to this node's wall clock. The partner answered between the two given times, so
// its clock is corrected only by as much as its answer's timestamp lies outside that range.
void align_clock(control::v1::RecordsReply& partner, std::int64_t asked_wall_us, std::int64_t answered_wall_us);

// Merges the events by wall time, and keeps the order of each node's own events.
std::vector<NodeEvent> merge_events(const control::v1::RecordsReply& own, const control::v1::RecordsReply& partner);
std::string node_event_line(const NodeEvent& event, std::size_t node_columns, const Style& style);

// The events of the partner's decisions that overlap `decision` in time, and concern its pools or a node's state.
control::v1::RecordsReply related_events(const std::vector<const control::v1::RecordEntry*>& decision,
                                         const control::v1::RecordsReply& partner);

}  // namespace hapair::cli
