// Both nodes' events on one timeline.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

struct NodeEvent {
  std::string node;
  control::v1::RecordEntry record;
};

// Converts the partner's times to this node's wall clock. The partner answered between the two given times, so an
// offset within that range is not corrected.
void align_clock(control::v1::RecordsReply& partner, std::int64_t asked_wall_us, std::int64_t answered_wall_us);

// By time, and in each node's own order.
std::vector<NodeEvent> merge_events(const control::v1::RecordsReply& own, const control::v1::RecordsReply& partner);
std::string node_event_line(const NodeEvent& event, std::size_t node_columns, const Style& style);

// The partner's decisions that began while this node's was under way, and concern its pools or the nodes.
control::v1::RecordsReply related_events(const std::vector<const control::v1::RecordEntry*>& decision,
                                         const control::v1::RecordsReply& partner);

}  // namespace hapair::cli
