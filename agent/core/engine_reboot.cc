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
  return std::ranges::any_of(pools_, [](const PoolMachine& pool) {
    return pool.state() == PoolState::claiming || pool.state() == PoolState::fencing;
  });
}

bool Engine::look_for_reboot(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  const bool boots = partner_.verdict() == Verdict::rebooted || partner_.verdict() == Verdict::panicked;
  if (boots && !pool.takeover_refused() && ownership_.partner_rebooted(index) &&
      driver_.fire(now, index, Trigger{PoolEvent::partner_rebooted, partner_.decision()})) {
    return true;
  }
  const bool claimed =
      (pool.state() == PoolState::claiming && !pool.awaits_write()) || pool.state() == PoolState::fencing;
  if (!claimed) return false;
  if (partner_.sighting() &&
      TakeoverPermit::from_reboot(store_.durable(index), config_.partner, *partner_.sighting(),
                                  pool.claim().written_at) &&
      driver_.fire(now, index,
                   Trigger{PoolEvent::reboot_proved, pool.decision(),
                           ownership_.reboot_permit(index, pool.claim().written_at)})) {
    return true;
  }
  // Not by a reboot, or not seen any more before its next page: then it takes a fence.
  return pool.state() == PoolState::claiming && !ownership_.reboot_awaited(index) &&
         placement_->claim_holds(now, index) && driver_.fire(now, index, Trigger{PoolEvent::durable, pool.decision()});
}

}  // namespace hapair::agent
