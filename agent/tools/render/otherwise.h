// Lists what would have let a refused or abandoned decision proceed, from the transition table. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/core/model/transitions.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

struct Precondition {
  std::string pool;   // empty: any of the partner's pools
  std::string state;  // the state in which the pool stayed, or in which its takeover was abandoned
  std::vector<agent::Transition> ways;
};

// `records` are one decision's events in time order. Transitions of arbiters other than `arbiter` are omitted. Empty if
// the decision succeeded.
std::vector<Precondition> otherwise(const std::vector<const control::v1::RecordEntry*>& records,
                                    const std::string& arbiter);

std::string preconditions_text(const std::vector<Precondition>& all, const Style& style);
Json preconditions_json(const std::vector<Precondition>& all);
// What `hapair why --json` prints for a decision.
Json why_json(const control::v1::RecordsReply& records, std::uint64_t decision, const std::string& arbiter);

}  // namespace hapair::cli
