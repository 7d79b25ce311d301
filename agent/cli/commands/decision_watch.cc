#include "agent/cli/commands/decision_watch.h"

#include <algorithm>

#include "agent/render/record_text.h"

namespace hapair::cli {
namespace {

// The pool states in which nothing is in progress (agent/core/model/transitions.h).
bool at_rest(const std::string& state) {
  return state == "serving" || state == "elsewhere" || state == "failed" || state == "unsettled" ||
         state == "held back";
}

}  // namespace

void DecisionWatch::add(const control::v1::RecordEntry& record) {
  if (record.kind() == "vetoes-asked") pools_[record.pool()] = "asked";
  if (record.kind() == "vetoed") pools_[record.pool()] = "serving";
  if (record.kind() == "held-back") pools_[record.pool()] = "held back";
  if (record.kind() == "pool-state") pools_[record.pool()] = field_of(record, "to");
  const bool kept =
      record.kind() == "pool-state" && field_of(record, "from") == "stopping" && field_of(record, "to") == "probing";
  if (kept && goal_ == Goal::served_here) pools_[record.pool()] = "stopped";
  if (record.severity() == "error" || record.severity() == "warning") trouble_ = record.text();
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
    const bool given_up = goal_ == Goal::served_here && (state == "released" || state == "stopped");
    if (!at_rest(state) && !given_up) return std::nullopt;
    out.succeeded = out.succeeded && state == wanted;
    out.text +=
        (out.text.empty() ? "" : ", ") + pool + " is " + (state == "elsewhere" ? "assigned to the partner" : state);
  }
  if (!out.succeeded && !trouble_.empty()) out.text += "; " + trouble_;
  return out;
}

}  // namespace hapair::cli
