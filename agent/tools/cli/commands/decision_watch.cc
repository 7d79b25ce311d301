#include "agent/tools/cli/commands/decision_watch.h"

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/render/record_text.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// The pool states in which nothing is in progress (agent/core/model/transitions.h).
bool at_rest(const std::string& state) {
  return state == agent::PoolState::serving || state == agent::PoolState::elsewhere ||
         state == agent::PoolState::failed || state == agent::PoolState::unsettled || state == "held back";
}

std::string phrase_of(const std::string& state, const std::string& wanted) {
  if (state == agent::PoolState::elsewhere) return "assigned to the partner";
  return state == agent::PoolState::serving && state != wanted ? "still served here" : state;
}

}  // namespace

DecisionWatch::DecisionWatch(Goal goal, const std::vector<std::string>& pools) : goal_(goal) {
  for (const std::string& pool : pools) pools_[pool] = "asked";
}

void DecisionWatch::add(const control::v1::StatusReply& status) {
  for (const control::v1::PoolStatus& pool : status.pools()) {
    const auto watched = pools_.find(pool.name());
    const bool here = goal_ == Goal::served_here;
    if (watched != pools_.end() && (here ? pool.state() : pool.partner_state()) == agent::PoolState::serving)
      watched->second = here ? "serving" : "elsewhere";
  }
}

bool DecisionWatch::add(const control::v1::RecordEntry& record) {
  if (!seen_.insert(record.SerializeAsString()).second) return false;
  // Once the partner has had the pool, only the status tells the outcome. It may return the pool within one heartbeat.
  if (const auto pool = pools_.find(record.pool()); goal_ == Goal::served_by_partner && pool != pools_.end()) {
    if (pool->second == agent::PoolState::released && field_of(record, "to") == agent::PoolState::acquiring)
      pool->second = "elsewhere";
    if (pool->second == agent::PoolState::elsewhere) return true;
  }
  if (record.kind() == event_kind::kVetoesAsked) pools_[record.pool()] = "asked";
  if (record.kind() == event_kind::kVetoed) pools_[record.pool()] = "serving";
  if (record.kind() == event_kind::kHeldBack) pools_[record.pool()] = "held back";
  if (record.kind() == event_kind::kPoolState) pools_[record.pool()] = field_of(record, "to");
  const bool kept = record.kind() == event_kind::kPoolState && field_of(record, "from") == agent::PoolState::stopping &&
                    field_of(record, "to") == agent::PoolState::probing;
  if (kept && goal_ == Goal::served_here) pools_[record.pool()] = "stopped";
  if (record.severity() == agent::Severity::error || record.severity() == agent::Severity::warning)
    trouble_ = record.text();
  return true;
}

std::vector<std::string> DecisionWatch::pools() const {
  std::vector<std::string> names;
  names.reserve(pools_.size());
  for (const auto& [pool, state] : pools_) names.push_back(pool);
  return names;
}

std::optional<DecisionWatch::Outcome> DecisionWatch::outcome() const {
  if (pools_.empty()) return std::nullopt;
  const std::string wanted = goal_ == Goal::served_here ? "serving" : "elsewhere";
  Outcome out{.succeeded = true, .text = ""};
  for (const auto& [pool, state] : pools_) {
    // A pool that failed to start is released, or kept if the partner cannot take it. Retries are not waited for.
    const bool given_up = goal_ == Goal::served_here && (state == agent::PoolState::released || state == "stopped");
    if (!at_rest(state) && !given_up) return std::nullopt;
    out.succeeded = out.succeeded && state == wanted;
    append_item(out.text, pool + " is " + phrase_of(state, wanted));
  }
  if (!out.succeeded && !trouble_.empty()) out.text += "; " + trouble_;
  return out;
}

}  // namespace hapair::cli
