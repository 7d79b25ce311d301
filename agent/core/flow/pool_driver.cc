#include "agent/core/flow/pool_driver.h"

#include <utility>

#include "agent/core/flow/pool_overlap.h"
#include "agent/core/partner/silence.h"

namespace hapair::agent {

PoolDriver::PoolDriver(const Lifecycle& lifecycle, const InhibitionSet& inhibitions, const PoisonState& poison,
                       const Evacuation& evacuation, const PartnerTracker& partner, PartnerOwnership& ownership,
                       const Publisher& publisher, Pools& pools, const LeaseBasis& basis, LeaseSource& source,
                       const LeaseManager& leases, const FenceCoordinator& fence, PowerPoll& power,
                       const FenceHistory& history, Placement& placement, PlannedMoves& moves)
    : lifecycle_(lifecycle),
      inhibitions_(inhibitions),
      poison_(poison),
      evacuation_(evacuation),
      partner_(partner),
      ownership_(ownership),
      publisher_(publisher),
      pools_(pools),
      basis_(basis),
      source_(source),
      leases_(leases),
      fence_(fence),
      power_(power),
      history_(history),
      placement_(placement),
      moves_(moves) {}

bool PoolDriver::fire(Instant now, PoolIndex pool, std::optional<Trigger> trigger) {
  PoolMachine& machine = pools_[pool];
  if (!trigger || !machine.handles(trigger->event)) return false;
  const Transition* row = machine.fire(now, std::move(*trigger), facts(now, pool));
  if (row == nullptr) return false;
  ++rows_taken_[static_cast<std::size_t>(row - transitions().data())];
  placement_.on_transition(pool, *row);
  moves_.on_transition(now, pool, *row);
  source_.on_transition(now, pool, *row);
  if (row->to == PoolState::fencing) {
    machine.claim().first_round = fence_.round() + 1;
    machine.claim().first_query = power_.request(now);
  }
  // A superseded pool is recorded as the partner's before it stops, so that a restarted hapaird does not start it.
  if (row->to == PoolState::elsewhere || (row->to == PoolState::stopping && supersedes(*row)))
    ownership_.follow(pool, row->to);
  fire(now, pool, enter(now, pool));
  return true;
}

std::optional<PoolEvent> PoolDriver::enter(Instant now, PoolIndex pool) {
  PoolMachine& machine = pools_[pool];
  if (machine.in(PoolState::starting) && !machine.has_running_resources()) {
    if (const auto other = PoolOverlap{machine.config(), partner_, pools_}.against_start(pool))
      return machine.refuse_start(*other);
  }
  return machine.run_entry_actions(now);
}

bool PoolDriver::fire(Instant now, PoolIndex pool, std::optional<PoolEvent> event) {
  return event && fire(now, pool, Trigger{*event, pools_[pool].decision()});
}

void PoolDriver::hurry_monitor(Instant now, const ResourceSuspect& suspect) {
  fire(now, suspect.pool, pools_[suspect.pool].with_sequence(now, [&](PoolSequence& sequence) {
    return sequence.monitor_now(now, suspect.resource);
  }));
}

void PoolDriver::check_reservations(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    for (const ResourcePlan& resource : pools_[i].sequence().plan()) {
      if (resource.role == ResourceRole::reservation) hurry_monitor(now, {i, resource.name});
    }
  }
}

void PoolDriver::apply_maintenance(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const bool in_maintenance = inhibitions_.in_maintenance(i);
    pools_[i].set_monitored(!in_maintenance);
    if (!in_maintenance) fire(now, i, pools_[i].held_back() ? pools_[i].probe(now) : pools_[i].tick(now));
  }
}

bool PoolDriver::holds(PoolIndex pool, Guard guard) const {
  return pools_[pool].holds(guard, facts(lifecycle_.last_step(), pool));
}

PoolFacts PoolDriver::facts(Instant now, PoolIndex pool) const {
  const PartnerPool* theirs = partner_.pool(pool);
  return {.now = now,
          .order = placement_.order(pool),
          .shutting_down = lifecycle_.shutting_down(),
          .hands_over = inhibitions_.hands_over(pool),
          .in_maintenance = inhibitions_.in_maintenance(pool),
          .takeover_inhibited = inhibitions_.blocks_takeover(pool),
          .stop_wanted = inhibitions_.stopped(pool),
          .barred = inhibitions_.bars(pool),
          .pinned_here = inhibitions_.directed(pool, Directive::kPins) ? std::optional(inhibitions_.prefers_here(pool))
                                                                       : std::nullopt,
          .partner_in_standby = partner_.view() && partner_.view()->in_standby(),
          .poisoned = poison_.pending(),
          .partner_responds = partner_.responds(),
          .evacuating = evacuation_.active(),
          .partner_can_take = partner_.can_take(pool),
          .partner_heard = partner_.status().heard(),
          .partner_failed = theirs != nullptr && theirs->failed_there && holds_nothing(*theirs),
          .partner_silent = is_silent(partner_.verdict()),
          .partner_reads_off = power_.reads_off() && now >= lifecycle_.partner_wait_ends(),
          .partner_runs_above = ownership_.partner_runs_above(pool),
          .partner_obeyed_poison = history_.last() && history_.last()->by_partner,
          .lease_expired = leases_.expired(now, pool),
          .lease_claimed = leases_.claimed(pool),
          .lost_to_claim = leases_.lost_to_claim(pool),
          .epoch_to_claim = ownership_.epoch_to_claim(pool, basis_.enabled()),
          .next_serial = publisher_.next_serial(),
          .offer_timeout = placement_.offer_timeout(),
          .channel = partner_.status().channel()};
}

}  // namespace hapair::agent
