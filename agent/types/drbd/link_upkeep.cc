#include "agent/types/drbd/link_upkeep.h"

#include <algorithm>

namespace hapair::agent {
namespace {

constexpr Duration kLongestPause = std::chrono::seconds(16);
constexpr Duration kAttachPause = std::chrono::seconds(10);
constexpr Duration kStuck = std::chrono::seconds(3);

}  // namespace

// A disk may appear late after a boot, and `drbdadm down` removes the whole device. A disk that has failed is left to
// the operator.
bool LinkUpkeep::attach_due(Instant now, const DrbdState& state) {
  had_disk_ = state.exists && (had_disk_ || state.has_data() || state.disk == "Inconsistent");
  if (had_disk_) attach_from_.reset();
  if (had_disk_ || !state.other_version.empty() || !state.diskless()) return false;
  const bool due = attach_from_ && now >= *attach_from_;
  if (due || !attach_from_) attach_from_ = now + kAttachPause;
  return due;
}

LinkUpkeep::Action LinkUpkeep::next(Instant now, const DrbdState& state, const Facts& facts) {
  if (state.linked) pause_ = kFirstPause;
  // DRBD does not call a failed handler again, except when the link is taken down.
  const bool stuck = state.suspended && !state.linked && !facts.handler_runs && state.disk == "UpToDate";
  stuck_since_ = stuck ? std::optional(stuck_since_.value_or(now)) : std::nullopt;
  if (attach_due(now, state)) return Action::attach;
  // The owner records that it has the only copy only while it is disconnected. It needs that record after a boot.
  if (state.diskless() && !state.primary && facts.partner == CopyState::sole) {
    rejoin_from_ = now + kLongestPause;
    return state.peer_primary ? Action::disconnect : Action::none;
  }
  if (!state.exists || state.linked) return Action::none;
  if (!state.standalone()) {
    if (may_connect(state, facts.partner) && now < stuck_since_.value_or(now) + kStuck) return Action::none;
    stuck_since_.reset();
    return Action::disconnect;
  }
  if (state.diskless() && now < rejoin_from_) return Action::none;
  // After a split brain, the current copy listens for the one that an operator discards.
  if (now < connect_from_ || !may_connect(state, facts.partner) || (facts.split_brain && state.disk != "UpToDate"))
    return Action::none;
  connect_from_ = now + pause_;
  pause_ = std::min(2 * pause_, kLongestPause);
  return Action::connect;
}

}  // namespace hapair::agent
