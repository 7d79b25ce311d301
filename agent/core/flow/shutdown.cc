#include "agent/core/flow/shutdown.h"

#include <algorithm>
#include <cstdint>
#include <ranges>

#include "agent/core/messages/node_messages.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

void Shutdown::begin(Instant now, const ShutdownAsked& asked) {
  if (lifecycle_.shutting_down()) return;
  const bool serves = any_in(view_.pools, PoolState::serving, PoolState::starting, PoolState::probing);
  bool partner_takes = view_.partner.can_take();
  for (PoolIndex i = 0; i < view_.pools.size(); ++i)
    partner_takes &= !view_.pools[i].held_here() || view_.copies.partner_eligible(i);
  lifecycle_.shut_down(now, asked.may_restart && serves && view_.inhibitions.hands_over() && !partner_takes);
  const std::uint64_t decision = out_.new_decision();
  out_.log(
      now, decision,
      msg::ShuttingDown{view_.inhibitions.hands_over(), view_.inhibitions.in_maintenance(), lifecycle_.keeps_pools()});
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (view_.pools[i].in(PoolState::serving, PoolState::starting)) driver_.open_decision(now, i, decision);
  }
}

// If this node's copy left before the promotion, the partner would have to fence it.
bool Shutdown::partner_promotes(PoolIndex pool) const {
  if (view_.copies.partners(pool).state == CopyState::none) return false;
  const PoolState state = view_.partner.pool(pool)->state;
  return state == PoolState::acquiring || state == PoolState::starting;
}

bool Shutdown::may_exit() const {
  if (!lifecycle_.shutting_down()) return false;
  if (!lifecycle_.active()) return true;
  if (!view_.store.flushed() && !view_.store.failing()) return false;
  if (poisoning_.busy() || view_.agreement.delays_exit(lifecycle_.last_step())) return false;
  if (!view_.inhibitions.hands_over()) return true;
  // A partner that is busy with one pool may miss a heartbeat, and would then never see the release of the next.
  const bool briefly_silent =
      view_.partner.ready() && !view_.partner.proven_down() &&
      lifecycle_.last_step() < view_.partner.assessment().since + view_.partner.silence_timeout();
  const bool may_take = view_.partner.can_take() || briefly_silent;
  return !stops_.delays_exit() &&
         std::ranges::all_of(std::views::iota(PoolIndex{0}, view_.pools.size()), [&](PoolIndex index) {
           const PoolMachine& pool = view_.pools[index];
           if (!view_.inhibitions.hands_over(index) && pool.in(PoolState::serving, PoolState::probing)) return true;
           // The partner gets time to take the pool, so that its status says so before this node goes silent.
           if (pool.in(PoolState::released))
             return !may_take || (view_.partner.responds() && !view_.copies.partner_eligible(index)) ||
                    !pool.has_timeout();
           if (partner_promotes(index)) return false;
           return pool.in(PoolState::unsettled, PoolState::elsewhere, PoolState::failed);
         });
}

}  // namespace hapair::agent
