// The one-line summary of a decision, for the heading of `hapair why` and the dashboard's list.
#pragma once

#include <string>
#include <vector>

#include "proto/control.pb.h"

namespace hapair::cli {

// `records`: the decision's events in time order. Empty if they change neither a pool's nor the partner's state.
std::string decision_summary(const std::vector<const control::v1::RecordEntry*>& records);
// True if a pool has not reached the state that the decision aimed at.
bool is_unfinished(const std::vector<const control::v1::RecordEntry*>& records);

}  // namespace hapair::cli
