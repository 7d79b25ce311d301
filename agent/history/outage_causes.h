// Names the cause of a pool's outage, from an event or from the status. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "proto/control.pb.h"
#include "proto/history.pb.h"

namespace hapair::history {

struct NodeNames {
  std::string own;
  std::string partner;
};

// Empty if the field is missing.
std::string event_field(const control::v1::RecordEntry& event, std::string_view name);

// Empty unless the event takes its pool out of service, or keeps it from returning.
std::optional<v1::Cause> cause_in(const control::v1::RecordEntry& event, const NodeNames& nodes);
// The cause as far as the status shows it. That is all there is for a pool that the partner has stopped.
v1::Cause cause_in(const control::v1::StatusReply& status, const control::v1::PoolStatus& pool);
// The same for a pool whose owner has stopped reporting.
v1::Cause cause_of_doubt(const control::v1::StatusReply& status, const control::v1::PoolStatus& pool);

}  // namespace hapair::history
