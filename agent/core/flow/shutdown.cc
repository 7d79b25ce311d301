#include "agent/core/flow/shutdown.h"

#include <algorithm>
#include <cstdint>
#include <ranges>

#include "agent/core/messages/node_messages.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

Shutdown::Shutdown(Outbox& out, Lifecycle& lifecycle, const OwnershipStore& store, const InhibitionSet& inhibitions,
                   const PartnerTracker& partner, Pools& pools, const LeaseManager& leases,
                   const PoisonHandler& poisoning, const StopRecovery& stops)
    : out_(out),
      lifecycle_(lifecycle),
      store_(store),
      inhibitions_(inhibitions),
      partner_(partner),
      pools_(pools),
      leases_(leases),
      poisoning_(poisoning),
      stops_(stops) {}

void Shutdown::begin(Instant now, const ShutdownAsked& asked) {
  if (lifecycle_.shutting_down()) return;
  const bool serves = any_in(pools_, PoolState::serving, PoolState::starting, PoolState::probing);
  lifecycle_.shut_down(now, asked.may_restart && serves && inhibitions_.hands_over() && !partner_.can_take());
  const std::uint64_t decision = out_.new_decision();
  out_.log(now, decision,
           msg::ShuttingDown{inhibitions_.hands_over(), inhibitions_.in_maintenance(), lifecycle_.keeps_pools()});
  for (PoolMachine& pool : pools_) {
    if (pool.in(PoolState::serving, PoolState::starting)) pool.open_decision(now, decision);
  }
}

bool Shutdown::may_exit() const {
  if (!lifecycle_.shutting_down()) return false;
  if (!lifecycle_.active()) return true;
  if (!store_.flushed() && !store_.failing()) return false;
  if (poisoning_.busy() || leases_.delays_exit(lifecycle_.last_step())) return false;
  if (!inhibitions_.hands_over()) return true;
  return !stops_.delays_exit() &&
         std::ranges::all_of(std::views::iota(PoolIndex{0}, pools_.size()), [this](PoolIndex index) {
           const PoolMachine& pool = pools_[index];
           if (!inhibitions_.hands_over(index) && pool.in(PoolState::serving, PoolState::probing)) return true;
           // The partner gets time to take the pool, so that its status says so before this node goes silent.
           if (pool.in(PoolState::released)) return !partner_.can_take() || !pool.has_timeout();
           return pool.in(PoolState::unsettled, PoolState::elsewhere, PoolState::failed);
         });
}

}  // namespace hapair::agent
