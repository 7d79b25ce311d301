#include "agent/core/flow/lease_driver.h"

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/messages/lease_messages.h"

namespace hapair::agent {

using msg::LeaseCause;

std::optional<msg::LeaseLost> LeaseDriver::loss(Instant now, PoolIndex pool) const {
  const NodeLease& lease = view_.node_lease;
  const PoolMachine& machine = view_.pools[pool];
  if (!lease.binds(pool) || !machine.held_here() || machine.awaits_write()) return std::nullopt;
  // A shutdown does not wait for a lease.
  const bool leaves = machine.awaits_lease() && view_.lifecycle.shutting_down() && view_.inhibitions.hands_over(pool);
  const bool runs =
      !machine.in(PoolState::probing) || (machine.start_postponed() ? machine.anything_runs() : lease.covered(pool));
  const bool lapsed = runs && now >= lease.end_of(pool) && !lease.freezes(now, pool);
  if (!lapsed && !leaves && !lease.lost(now, pool)) return std::nullopt;
  const bool taken = view_.ownership.partner_took(pool);
  return msg::LeaseLost{problem(now), lease.revoked() || taken, taken,
                        machine.anything_runs() ? std::optional(view_.config.policy.lease_stop) : std::nullopt};
}

void LeaseDriver::run(Instant now) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    bar_addresses(now, i);
    log_state(now, i);
    reset_if_stuck(now, i);
  }
  log_exit(now);
}

void LeaseDriver::bar_addresses(Instant now, PoolIndex pool) {
  const bool barred = view_.pools[pool].in(PoolState::serving) && view_.node_lease.freezes(now, pool);
  if (barred == view_.pools[pool].sequence().addresses_barred()) return;
  if (barred) out_.log(now, pool, view_.partner.decision(), msg::LeaseSuspended{problem(now)});
  driver_.run_sequence(now, pool, [&](PoolSequence& sequence) { return sequence.bar_addresses(now, barred); });
}

// Held writes block the stop of a pool that the partner has taken, and only a reset discards them. A tested watchdog
// resets the node automatically.
void LeaseDriver::reset_if_stuck(Instant now, PoolIndex pool) {
  const bool stuck = view_.copy_leases.applies(pool) && !view_.basis.has_tested_watchdog() &&
                     view_.node_lease.lost(now, pool) && view_.copies.own(pool).in_use;
  std::optional<Instant>& at = reset_at_[pool];
  at = stuck ? std::optional(at.value_or(now + view_.config.policy.lease_stop)) : std::nullopt;
  if (!at || now < *at || std::exchange(resets_, true)) return;
  out_.log(now, pool, view_.pools[pool].decision(), msg::ResetAfterLostLease{});
  out_.send(ResetNode{});
}

msg::LeaseProblem LeaseDriver::problem(Instant now) const {
  if (view_.basis.enabled() && !view_.basis.has_guard()) return {LeaseCause::no_watchdog};
  if (view_.basis.enabled() && view_.agreement.awaits_watchdog_test() && !view_.node_lease.bound())
    return {LeaseCause::untested_watchdog};
  const LeaseCause cause = view_.agreement.withdrawn().value_or(LeaseCause::not_renewed);
  // Other times in the configuration keep no lease from being renewed.
  const std::optional<LeaseTerms>& promised = view_.store.wanted().pair.bound;
  const bool only_overdue = cause == LeaseCause::terms_changed && promised && view_.basis.enabled() &&
                            view_.basis.applied_terms().within(*promised) &&
                            !other_mailbox(promised->arbiter, view_.basis.digest()) &&
                            now >= view_.node_lease.overdue_at();
  return cause == LeaseCause::not_renewed || only_overdue ? view_.source().renewal_problem(now)
                                                          : msg::LeaseProblem{cause};
}

void LeaseDriver::log_state(Instant now, PoolIndex pool) {
  Logged& logged = logged_[pool];
  if (!view_.pools[pool].in(PoolState::starting, PoolState::serving)) {
    logged = Logged::nothing;
  } else if (view_.agreement.published().offered) {
    if (std::exchange(logged, Logged::started) != Logged::started)
      out_.log(now, pool, 0, msg::LeaseStarted{view_.source().takeover_wait()});
  } else if (logged == Logged::started) {
    logged = Logged::given_up;
    if (view_.node_lease.binds(pool)) out_.log(now, pool, 0, msg::LeaseGivenUp{problem(now)});
  } else if (const auto at = absence_at(pool); at && now >= *at) {
    logged = Logged::absent;
    const std::optional<msg::LeaseProblem> disagreement =
        view_.basis.has_guard() && !view_.agreement.awaits_watchdog_test() ? view_.source().agreement_problem()
                                                                           : std::nullopt;
    out_.log(now, pool, 0, msg::NoLease{disagreement.value_or(problem(now))});
  }
}

// When to warn that a pool is served without a lease although the partner is healthy. A failed arbiter is logged
// itself.
std::optional<Instant> LeaseDriver::absence_at(PoolIndex pool) const {
  const PartnerTracker& partner = view_.partner;
  if (!view_.basis.enabled() || logged_[pool] == Logged::started || logged_[pool] == Logged::absent ||
      !view_.pools[pool].in(PoolState::serving) || !partner.healthy() || !partner.view() || partner.view()->leaving ||
      (view_.lifecycle.last_step() >= view_.node_lease.overdue_at() && view_.basis.problem().empty()))
    return std::nullopt;
  return std::max({view_.pools[pool].since(), partner.assessment().since, view_.contact.changed_at(),
                   view_.agreement.offer_from(), view_.node_lease.steady_since()}) +
         2 * view_.basis.duration();
}

void LeaseDriver::log_exit(Instant now) {
  const std::optional<Instant> deadline = view_.basis.deadline();
  if (exit_logged_ || !deadline || view_.agreement.delays_exit(now)) return;
  for (PoolIndex i = 0; i < view_.pools.size() && !exit_logged_; ++i) {
    exit_logged_ = view_.node_lease.binds(i) && view_.agreement.left_running(i);
    if (exit_logged_) out_.log(now, i, 0, msg::LeftUnderLease{*deadline - now});
  }
}

void LeaseDriver::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    wakeup.if_ahead(absence_at(i));
    wakeup.if_ahead(reset_at_[i]);
  }
}

}  // namespace hapair::agent
