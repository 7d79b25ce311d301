#include "agent/tools/dashboard/decisions.h"

#include <set>
#include <string>
#include <string_view>

#include "agent/core/model/model.h"
#include "agent/tools/render/record_text.h"
#include "ccm/base/enum_text.h"

namespace hapair::dashboard {
namespace {

using control::v1::RecordEntry;

int weight_of(std::string_view severity) {
  if (severity == agent::Severity::error) return 2;
  return severity == agent::Severity::warning ? 1 : 0;
}

}  // namespace

cli::Json decisions_json(const control::v1::RecordsReply& records) {
  cli::Json out = cli::Json::array();
  for (const std::uint64_t decision : cli::decisions_in(records)) {
    if (out.size() == kDecisionsShown) break;
    const RecordEntry* first = nullptr;
    const RecordEntry* last = nullptr;
    const RecordEntry* worst = nullptr;
    std::size_t steps = 0;
    std::set<std::string> pools;
    for (const RecordEntry& record : records.records()) {
      if (record.decision() != decision) continue;
      ++steps;
      if (first == nullptr || record.when_ns() < first->when_ns()) first = &record;
      if (last == nullptr || record.when_ns() >= last->when_ns()) last = &record;
      if (worst == nullptr || weight_of(record.severity()) > weight_of(worst->severity())) worst = &record;
      if (!record.pool().empty()) pools.insert(record.pool());
    }
    std::string text = cli::outcome_text(records, decision);
    if (text.empty()) text = first->text();
    out.push_back({{"decision", decision},
                   {"wall_us", last->wall_us()},
                   {"took_ms", static_cast<double>(last->when_ns() - first->when_ns()) / 1e6},
                   {"severity", worst->severity()},
                   {"text", text},
                   {"pools", pools},
                   {"steps", steps}});
  }
  return out;
}

}  // namespace hapair::dashboard
