#include "agent/tools/cli/commands/progress_watch.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/cli/commands/goals.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {

bool ProgressWatch::keep_waiting(Instant now, const control::v1::StatusReply& status) {
  std::set<std::string> running;
  const auto add_action = [&](const std::string& action) {
    if (seen_.insert(action).second || first_runs_.contains(action)) running.insert(action);
  };
  for (const control::v1::PoolStatus& pool : status.pools()) {
    if (seen_.insert(fmt::format("{} {} {}", pool.name(), pool.state(), pool.partner_state())).second)
      progressed_at_ = std::max(progressed_at_, now);
    if (pool.partner_state() == agent::PoolState::starting || pool.partner_state() == agent::PoolState::stopping)
      add_action(pool.name() + " " + pool.partner_state());
    for (const control::v1::ResourceStatus& resource : pool.resources()) {
      if (resource.busy() == agent::ResourceAction::start || resource.busy() == agent::ResourceAction::stop)
        add_action(fmt::format("{}/{} {}", pool.name(), resource.name(), resource.busy()));
    }
  }
  first_runs_ = std::move(running);
  if (!first_runs_.empty()) progressed_at_ = std::max(progressed_at_, now);
  if (anything_moves(status)) moved_at_ = std::max(moved_at_, now);
  return now - moved_at_ <= kLongestStandstill && now - progressed_at_ <= kLongestWait;
}

}  // namespace hapair::cli
