// Formats events: one line each for `hapair events`, and a decision's timeline for `hapair why`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

// One line, with its newline.
std::string event_line(const control::v1::RecordEntry& record, const Style& style);

// A field's value; empty if it is missing.
std::string field_of(const control::v1::RecordEntry& record, std::string_view name);

// The significant decisions, newest first: those that moved a pool, answered an operator, fenced, or found the partner
// not alive.
std::vector<std::uint64_t> decisions_in(const control::v1::RecordsReply& records);
// The newest of those that is not a refused command, if there is one; 0 if there are none.
std::uint64_t default_decision(const control::v1::RecordsReply& records);

// A decision's events in time order, merged with Pacemaker's events about the pair's nodes and the decision's pools.
// Pacemaker's are included
//   - from when the partner was last alive in this boot, but at most five minutes before the decision's first event;
//   - until the partner's state changes or another decision concerns those pools, but at most 30 seconds after the last
//     event, or five minutes for a verdict.
// Empty if there is no such decision.
std::vector<const control::v1::RecordEntry*> records_of(const control::v1::RecordsReply& records,
                                                        std::uint64_t decision);

// A decision's result: each pool's final state, or only the verdict. Empty if it has neither.
std::string outcome_text(const control::v1::RecordsReply& records, std::uint64_t decision);

// The timeline of `decision`: milliseconds from its first event, what happened, and how long it took. Empty if there is
// no such decision. The events in `partner` are placed by the wall clock.
std::string why_text(const control::v1::RecordsReply& records, std::uint64_t decision, const Style& style,
                     const control::v1::RecordsReply& partner = {});

}  // namespace hapair::cli
