#include "agent/tools/dashboard/decisions.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "agent/tools/render/decision_summary.h"
#include "agent/tools/render/record_text.h"
#include "ccm/base/enum_text.h"

namespace hapair::dashboard {
namespace {

using control::v1::RecordEntry;

// 0: all went well; 1: a warning or a refusal; 2: an error.
int weight_of(const RecordEntry* record) {
  if (record->severity() == agent::Severity::error) return 2;
  return record->severity() == agent::Severity::warning || record->kind() == event_kind::kCommandRefused ? 1 : 0;
}

}  // namespace

cli::Json decisions_json(const control::v1::RecordsReply& records) {
  cli::Json out = cli::Json::array();
  for (const std::uint64_t decision : cli::decisions_in(records)) {
    if (out.size() == kDecisionsShown) break;
    std::vector<const RecordEntry*> own;
    std::set<std::string> pools;
    for (const RecordEntry& record : records.records()) {
      if (record.decision() != decision) continue;
      own.push_back(&record);
      if (!record.pool().empty()) pools.insert(record.pool());
    }
    const auto [first, last] = std::ranges::minmax(own, {}, &RecordEntry::when_ns);
    const int weight = std::max(weight_of(std::ranges::max(own, {}, weight_of)), cli::is_unfinished(own) ? 1 : 0);
    std::string text = cli::outcome_text(records, decision);
    if (text.empty()) text = first->text();
    out.push_back({{"decision", decision},
                   {"wall_us", last->wall_us()},
                   {"took_ms", static_cast<double>(last->when_ns() - first->when_ns()) / 1e6},
                   {"severity", weight == 2   ? "error"
                                : weight == 1 ? "warning"
                                              : "notice"},
                   {"text", text},
                   {"pools", pools},
                   {"steps", own.size()}});
  }
  return out;
}

}  // namespace hapair::dashboard
