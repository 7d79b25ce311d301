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
    {"standby", "handover to the partner", "elsewhere"},
    {"shutdown", "handover to the partner", "elsewhere"},
    {"resource-lost", "failover to the partner", "elsewhere"},
    {"network-lost", "failover to the partner", "elsewhere"},
    {"evacuate", "handover to the partner", "elsewhere"},
    {"cluster-demote", "demotion", "elsewhere"},
});

// hapair pool move fires the events of a takeover or a giveback.
constexpr PoolOperation kMoveHere{"operator-takeover", "move from the partner", "serving"};
constexpr PoolOperation kMoveAway{"operator-giveback", "move to the partner", "elsewhere"};

struct PoolHistory {
  std::string pool;
  const PoolOperation* operation = nullptr;
  std::string state;
  std::string last_event{};
  bool stopped = false;  // by an operator
};

// "handover to the partner" becomes "handover of pool-a to the partner".
std::string operation_text(const PoolHistory& history) {
  const std::string_view name = history.operation->name;
  const std::size_t end = std::min({name.find(" to "), name.find(" from "), name.size()});
  return fmt::format("{} of {}{}", name.substr(0, end), history.pool, name.substr(end));
}

std::string history_text(const PoolHistory& history, const std::string& by) {
  using agent::PoolState;
  if (history.stopped && history.state != PoolState::failed) {
    return fmt::format("{} {} by {}", history.pool,
                       history.state == PoolState::stopping ? "is being stopped" : "was stopped",
                       by.empty() ? "an operator" : by);
  }
  if (history.operation == nullptr) {
    if (history.state == PoolState::unsettled) return history.pool + " does not run here, and its owner is unknown";
    if (history.state == PoolState::elsewhere && history.last_event == agent::PoolEvent::partner_vacant)
      return history.pool + " runs on neither node";
    if (history.state == PoolState::elsewhere) return history.pool + " is assigned to the partner";
    return fmt::format("{} is {}", history.pool, history.state);
  }
  if (history.state == history.operation->goal) return operation_text(history) + " completed";
  return fmt::format("{} not completed (state {})", operation_text(history), history.state);
}

std::vector<PoolHistory> histories_of(const std::vector<const control::v1::RecordEntry*>& records) {
  const bool is_move =
      std::ranges::any_of(records, [](const auto* record) { return field_of(*record, "operation") == "pool move"; });
  std::vector<PoolHistory> histories;
  for (const control::v1::RecordEntry* record : records) {
    if (record->kind() != event_kind::kPoolState) continue;
    auto history = std::ranges::find(histories, record->pool(), &PoolHistory::pool);
    if (history == histories.end()) {
      history = histories.insert(history, {.pool = record->pool(), .operation = nullptr, .state = {}});
    }
    history->state = field_of(*record, "to");
    history->last_event = field_of(*record, "event");
    history->stopped |= history->last_event == agent::PoolEvent::operator_stop;
    if (is_move && history->last_event == kMoveHere.event) history->operation = &kMoveHere;
    if (is_move && history->last_event == kMoveAway.event) history->operation = &kMoveAway;
    const auto* started = std::ranges::find(kPoolOperations, history->last_event, &PoolOperation::event);
    if (history->operation == nullptr && started != kPoolOperations.end()) history->operation = started;
  }
  return histories;
}

}  // namespace

bool is_unfinished(const std::vector<const control::v1::RecordEntry*>& records) {
  return std::ranges::any_of(histories_of(records), [](const PoolHistory& history) {
    using agent::PoolState;
    if (history.operation != nullptr && !history.stopped) return history.state != history.operation->goal;
    return history.state != PoolState::serving && history.state != PoolState::elsewhere &&
           history.state != PoolState::unsettled;
  });
}

std::string decision_summary(const std::vector<const control::v1::RecordEntry*>& records) {
  std::string verdict;
  std::string by;
  for (const control::v1::RecordEntry* record : records) {
    if (record->kind() == event_kind::kVerdict) verdict = record->text();
    if (by.empty()) by = field_of(*record, "by");
  }
  const std::vector<PoolHistory> histories = histories_of(records);
  if (histories.empty()) return verdict.empty() ? "" : verdict + "; no pool moved";
  std::string pools;
  for (const PoolHistory& history : histories) append_item(pools, history_text(history, by));
  return verdict.empty() ? pools : verdict + "; " + pools;
}

}  // namespace hapair::cli
