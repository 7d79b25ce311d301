#include "agent/core/partner/shutdown_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

// A shutdown often completes despite a failed stop, so wait, but take over within an iSCSI initiator's 120 s.
constexpr Duration kAfterFailedStop = std::chrono::seconds(60);

}  // namespace

std::vector<PoolIndex> ShutdownWatch::update(Instant now, const PartnerView* view, bool last_phase) {
  std::vector<PoolIndex> overdue;
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    if (view == nullptr || !may_run(view->pools[i]) || !(view->pools[i].wants_fence || last_phase)) {
      entry = {};
      continue;
    }
    const Duration left =
        view->pools[i].wants_fence ? kAfterFailedStop : std::max(config_.policy.reboot_silent, kAfterFailedStop);
    const Instant deadline = std::min(entry.deadline.value_or(Instant::max()), now + left);
    entry.deadline = deadline;
    if (now >= deadline && !std::exchange(entry.overdue, true)) overdue.push_back(i);
  }
  return overdue;
}

void ShutdownWatch::add_wakeups(Wakeup& wakeup) const {
  for (const Entry& entry : entries_) wakeup.if_ahead(entry.deadline);
}

}  // namespace hapair::agent
