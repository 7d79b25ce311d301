// What would have had to differ for a decision that was refused, or turned back on its way: the ways on from there, out
// of the agent's own table of transitions. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/core/model/transitions.h"
#include "agent/render/json.h"
#include "agent/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

struct Otherwise {
  std::string pool;   // empty: any of the partner's
  std::string state;  // in which it stayed, or from which it turned back
  std::vector<agent::Transition> ways;
};

// `records`: of one decision, by their time. `arbiter`: the node's; what only another one does is left out. Empty where
// the decision ended as it was to.
std::vector<Otherwise> otherwise(const std::vector<const control::v1::RecordEntry*>& records,
                                 const std::string& arbiter);

std::string otherwise_text(const std::vector<Otherwise>& all, const Style& style);
Json otherwise_json(const std::vector<Otherwise>& all);
// All that `hapair why --json` prints of a decision.
Json why_json(const control::v1::RecordsReply& records, std::uint64_t decision, const std::string& arbiter);

}  // namespace hapair::cli
