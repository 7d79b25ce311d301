#include "agent/tools/render/decision_summary.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/render/record_text.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// The pool event that starts an operation, and the state in which that operation has succeeded on this node.
struct PoolOperation {
  std::string_view event;
  std::string_view name;
  std::string_view goal;
};

constexpr auto kPoolOperations = std::to_array<PoolOperation>({
    {"partner-down", "takeover", "serving"},
    {"partner-rebooted", "takeover", "serving"},
    {"partner-stuck", "takeover", "serving"},
    {"operator-takeover", "takeover", "serving"},
    {"operator-force", "forced takeover", "serving"},
    {"cluster-order", "promotion", "serving"},
    {"partner-released", "handover from the partner", "serving"},
    {"partner-answered", "start", "serving"},
    {"giveback-due", "giveback", "elsewhere"},
    {"operator-giveback", "giveback", "elsewhere"},
    {"partner-wants", "handover to the partner", "elsewhere"},
    {"shutdown", "handover to the partner", "elsewhere"},
    {"resource-lost", "failover to the partner", "elsewhere"},
    {"network-lost", "failover to the partner", "elsewhere"},
    {"evacuate", "handover to the partner", "elsewhere"},
    {"cluster-demote", "demotion", "elsewhere"},
});

struct PoolHistory {
  std::string pool;
  const PoolOperation* operation = nullptr;
  std::string state;
};

// "handover to the partner" becomes "handover of pool-a to the partner".
std::string operation_text(const PoolHistory& history) {
  const std::string_view name = history.operation->name;
  const std::size_t end = std::min({name.find(" to "), name.find(" from "), name.size()});
  return fmt::format("{} of {}{}", name.substr(0, end), history.pool, name.substr(end));
}

std::string history_text(const PoolHistory& history) {
  if (history.operation == nullptr) {
    if (history.state == agent::PoolState::elsewhere) return history.pool + " is assigned to the partner";
    return fmt::format("{} is {}", history.pool, history.state);
  }
  if (history.state == history.operation->goal) return operation_text(history) + " completed";
  return fmt::format("{} not completed (state {})", operation_text(history), history.state);
}

}  // namespace

std::string decision_summary(const std::vector<const control::v1::RecordEntry*>& records) {
  std::string verdict;
  std::vector<PoolHistory> histories;
  for (const control::v1::RecordEntry* record : records) {
    if (record->kind() == event_kind::kVerdict) verdict = record->text();
    if (record->kind() != event_kind::kPoolState) continue;
    auto history = std::ranges::find(histories, record->pool(), &PoolHistory::pool);
    if (history == histories.end()) {
      history = histories.insert(history, {.pool = record->pool(), .operation = nullptr, .state = {}});
    }
    history->state = field_of(*record, "to");
    const auto* started = std::ranges::find(kPoolOperations, field_of(*record, "event"), &PoolOperation::event);
    if (history->operation == nullptr && started != kPoolOperations.end()) history->operation = started;
  }
  if (histories.empty()) return verdict.empty() ? "" : verdict + "; no pool moved";
  std::string pools;
  for (const PoolHistory& history : histories) append_item(pools, history_text(history));
  return verdict.empty() ? pools : verdict + "; " + pools;
}

}  // namespace hapair::cli
