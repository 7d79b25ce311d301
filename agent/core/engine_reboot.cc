// A partner that reboots: what a page of a later life of its kernel means for the pools that its earlier life had,
// which answers may be given to the new one, and what is told of one that gets no further.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::on(Instant /*now*/, const PartnerSeen& event) { partner_.on_sighting(event.sighting); }

bool Engine::wants_sighting() const {
  if (partner_.proven_down()) return true;
  return std::ranges::any_of(
      pools_, [](const Pool& pool) { return pool.state == PoolState::claiming || pool.state == PoolState::fencing; });
}

bool Engine::look_for_reboot(Instant now, PoolIndex index) {
  Pool& pool = pools_[index];
  const bool boots = partner_.verdict() == Verdict::rebooted || partner_.verdict() == Verdict::panicked;
  if (boots && !pool.takeover_refused && ownership_.partner_rebooted(index) &&
      fire(now, index, PoolEvent::partner_rebooted, partner_.decision())) {
    return true;
  }
  const bool claimed =
      (pool.state == PoolState::claiming && pool.awaits_generation == 0) || pool.state == PoolState::fencing;
  if (!claimed) return false;
  if (partner_.sighting() &&
      TakeoverPermit::from_reboot(store_.durable(index), config_.partner, *partner_.sighting(), pool.claimed_at) &&
      fire(now, index, PoolEvent::reboot_proved, pool.decision)) {
    return true;
  }
  // Not by a reboot, or not seen any more before its next page: then it takes a fence.
  return pool.state == PoolState::claiming && !ownership_.reboot_awaited(index) && claim_carried(now, index) &&
         fire(now, index, PoolEvent::durable, pool.decision);
}

// Before the partner is told that this node neither has nor claims a pool, the record names the life of the partner's
// kernel that is told so: from then on a reboot of that one, not of an earlier one, is what must be seen.
bool Engine::may_answer(const PublishedView& view) const {
  const auto of_an_earlier_life = [this](const PoolDurable& record) {
    return record.owner == config_.partner && record.partner_boot.known() &&
           record.partner_boot != partner_.status().boot_id();
  };
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PublishedPool& shown = view.pools[i];
    if (shown.owner == PoolOwner::publisher || shown.claim.value() != 0) continue;
    // On disk, on the way there, or about to be: a restarted agent may find any of the three.
    if (store_.in_any_version(i, of_an_earlier_life)) return false;
  }
  return true;
}

}  // namespace hapair::agent
