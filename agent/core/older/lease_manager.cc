#include "agent/core/older/lease_manager.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/older/cancelling_proof.h"

namespace hapair::agent {
namespace {

bool probes_or_is_held_back(const PoolMachine& machine) {
  return machine.in(PoolState::probing) && !machine.awaits_lease() && !machine.awaits_retry();
}

}  // namespace

void LeaseManager::assume_unknown_past() {
  for (Lease& lease : leases_) lease.past_unknown = true;
}

void LeaseManager::on_lease_preconditions(Instant now, const LeasePreconditions& preconditions) {
  if (!basis_.update(now, preconditions)) return;
  for (PoolIndex i = 0; i < leases_.size(); ++i) source_.check_soon(now, i);
}

void LeaseManager::on_checks(Instant now, const std::vector<LeaseSource::Check>& checks) {
  for (const auto& [pool, began, recovered] : checks) {
    Lease& lease = leases_[pool];
    if (recovered) {
      const bool intermittent = now < std::exchange(lease.steady_at, now + kSteadyTime);
      lease.offer_from = std::max(lease.offer_from, intermittent ? lease.steady_at : now);
    }
    const std::optional<Instant> guarded = basis_.guarded_since();
    if (!source_.allows_renewal(pool) || !guarded || began < *guarded || !basis_.keeps_promise(pool)) continue;
    if (!source_.stores_claims() && lapsed(now, pool)) continue;
    lease.until = std::max(lease.until, began + basis_.duration());
  }
}

// True if the partner may already consider this node's lease expired.
bool LeaseManager::lapsed(Instant now, PoolIndex pool) const {
  if (!store_.leased(pool)) return false;
  if (leases_[pool].until != Instant()) return now >= leases_[pool].until;
  // The watchdog deadline of the previous hapaird covers only pools that were still running.
  const bool probed = !view_.pools[pool].in(PoolState::probing) || view_.pools[pool].awaits_lease();
  if (!probed || !view_.pools[pool].anything_runs()) return true;
  const std::optional<Instant> inherited = basis_.inherited_deadline();
  return !inherited || now >= *inherited - basis_.grace();
}

// The disks would show a claim, so an expired lease may be renewed. After its own stall, hapaird tries that before it
// stops the pool. The attempt counts toward the time for the stop, because the watchdog's deadline does not move.
Instant LeaseManager::renewal_deadline(PoolIndex pool) const {
  const Instant until = leases_[pool].until;
  if (!source_.stores_claims() || !source_.allows_renewal(pool)) return until;
  return std::clamp(view_.partner.silence().recovered_at(), until, until + view_.config.policy.lease_stop);
}

void LeaseManager::update(Instant now, PoolIndex pool) {
  partner_leases_.disarm_if_stale(pool);
  if (partner_leases_.may_arm(pool) && source_.confirms_owner(pool)) partner_leases_.arm(pool);
  source_.update(now, pool);
  if (!view_.pools[pool].may_run()) forget(pool);
  finish_cancellation(pool);
  if (leases_[pool].offered) {
    review_offer(now, pool);
  } else {
    make_offer(now, pool);
  }
  log_absence(now, pool);
}

void LeaseManager::forget(PoolIndex pool) {
  Lease& lease = leases_[pool];
  if (std::exchange(lease.offered, false)) ask_to_cancel(pool);
  lease.past_unknown = lease.lost_to_claim = false;
  lease.prepared_until.reset();
  if (store_.wanted(pool).leased && store_.wanted(pool).owner != view_.config.self) store_.edit(pool).leased = false;
}

void LeaseManager::ask_to_cancel(PoolIndex pool) {
  if (!std::exchange(leases_[pool].cancelling, true)) leases_[pool].cancel_serial = view_.publisher.next_serial();
}

// Leave the lease terms in the record, because they apply until the cancellation is on disk.
void LeaseManager::finish_cancellation(PoolIndex pool) {
  if (!store_.wanted(pool).leased || !leases_[pool].cancelling) return;
  const PartnerPool* theirs = view_.partner.pool(pool);
  const bool agreed = theirs != nullptr && !theirs->armed && holds_nothing(*theirs) &&
                      view_.partner.has_seen(leases_[pool].cancel_serial);
  if (!agreed && !proof_cancels_leases(view_.partner)) return;
  PoolDurable& record = store_.edit(pool);
  record.leased = false;
  // Before it was fenced, the partner may have taken the pool without this node's knowledge. Its record must not win.
  if (!agreed && record.held && !record.released && view_.lifecycle.last_step() >= leases_[pool].until)
    record.epoch = Epoch(view_.ownership.known_epoch(pool).value() + kClaimReach + 1);
}

void LeaseManager::give_up(Instant now, PoolIndex pool, const msg::LeaseProblem& problem) {
  if (!std::exchange(leases_[pool].offered, false)) return;
  ask_to_cancel(pool);
  // Pause before the next offer, because an intermittent disk would soon lose the new lease too.
  leases_[pool].offer_from = now + 2 * basis_.duration();
  out_.log(now, pool, 0, msg::LeaseGivenUp{problem});
}

void LeaseManager::review_offer(Instant now, PoolIndex pool) {
  if (store_.wanted().pair.same_rules) {
    leases_[pool].offered = false;
    return ask_to_cancel(pool);
  }
  if (left_running(pool)) return give_up(now, pool, {msg::LeaseCause::hapaird_stopping});
  if (partner_leaves()) {
    // Unlike give_up(), do not delay the next offer, because the arbiter is healthy.
    leases_[pool].offered = false;
    ask_to_cancel(pool);
    return out_.log(now, pool, 0, msg::LeaseGivenUp{{msg::LeaseCause::partner_leaving}});
  }
  if (view_.partner.view() && other_mailbox(basis_.digest(), view_.partner.view()->mailbox)) {
    return give_up(now, pool, {msg::LeaseCause::arbiter_changed});
  }
  // After this node has stalled, give the overdue renewal time to complete.
  const bool renewing =
      basis_.guarded_since() && now < std::min(view_.partner.silence().caught_up_at(), renewal_deadline(pool));
  if (!fresh(now, pool) && !renewing) give_up(now, pool, problem(now, pool));
}

void LeaseManager::make_offer(Instant now, PoolIndex pool) {
  Lease& lease = leases_[pool];
  if (!basis_.has_watchdog() || !source_.tracks(pool) || left_running(pool) || !can_offer(now, pool)) {
    if (!view_.pools[pool].awaits_lease()) lease.prepared_until.reset();
    ask_to_cancel(pool);
    return;
  }
  if (!lease.prepared_until) source_.check_soon(now, pool);
  if (!fresh(now, pool) || !source_.allows_renewal(pool) || !basis_.keeps_promise(pool)) return;
  lease.cancelling = false;
  const auto has_terms = [this](const PoolDurable& record) {
    return record.lease_over == basis_.lease_over() && record.mailbox == basis_.digest();
  };
  const bool written = store_.durable(pool).leased && store_.wanted(pool).leased;
  if (!store_.leased(pool) || (written && !has_terms(store_.wanted(pool)))) {
    PoolDurable& record = store_.edit(pool);
    record.leased = true;
    record.lease_over = basis_.lease_over();
    record.mailbox = basis_.digest();
  }
  // Offer the lease to the partner only after its terms are on disk.
  if (!written || !has_terms(store_.durable(pool))) return;
  lease.offered = true;
  out_.log(now, pool, 0, msg::LeaseStarted{source_.takeover_wait()});
}

// A partner that shuts down takes nothing over, so a lease would only put this node's pools at risk.
bool LeaseManager::partner_leaves() const { return view_.partner.view() && view_.partner.view()->leaving; }

bool LeaseManager::can_offer(Instant now, PoolIndex pool) const {
  return !store_.wanted().pair.same_rules && !partner_leaves() &&
         view_.pools[pool].in(PoolState::starting, PoolState::serving) && partner_leases_.can_agree() &&
         now >= leases_[pool].offer_from && now - source_.checked_at(pool) < basis_.duration();
}

// At least half of the lease is left.
bool LeaseManager::fresh(Instant now, PoolIndex pool) const {
  return basis_.guarded_since() && now < leases_[pool].until - basis_.duration() / 2;
}

bool LeaseManager::left_running(PoolIndex pool) const {
  return view_.lifecycle.shutting_down() &&
         (!view_.inhibitions.hands_over(pool) || view_.pools[pool].in(PoolState::failed));
}

// When to warn that a pool is served without a lease although the partner is healthy.
std::optional<Instant> LeaseManager::absence_at(PoolIndex pool) const {
  const Lease& lease = leases_[pool];
  if (!basis_.enabled() || store_.wanted().pair.same_rules || lease.offered || lease.absence_logged ||
      !view_.pools[pool].in(PoolState::serving) || source_.loss_logged(pool) || !view_.partner.healthy() ||
      partner_leaves()) {
    return std::nullopt;
  }
  return std::max({view_.pools[pool].since(), view_.partner.assessment().since, view_.contact.changed_at(),
                   lease.offer_from}) +
         2 * basis_.duration();
}

void LeaseManager::log_absence(Instant now, PoolIndex pool) {
  Lease& lease = leases_[pool];
  if (lease.offered) lease.absence_logged = false;
  if (const auto at = absence_at(pool); !at || now < *at) return;
  lease.absence_logged = true;
  const msg::LeaseProblem cause = !source_.tracks(pool)    ? msg::LeaseProblem{msg::LeaseCause::not_committed}
                                  : !basis_.has_watchdog() ? msg::LeaseProblem{msg::LeaseCause::no_watchdog}
                                  : !view_.partner.view()  ? msg::LeaseProblem{msg::LeaseCause::no_partner_status}
                                                           : source_.agreement_problem().value_or(problem(now, pool));
  out_.log(now, pool, 0, msg::NoLease{cause});
}

msg::LeaseProblem LeaseManager::problem(Instant now, PoolIndex pool) const {
  if (!basis_.has_watchdog()) return {msg::LeaseCause::no_watchdog};
  if (!basis_.guarded_since()) return {msg::LeaseCause::watchdog_not_fed};
  // Disks that have not been read since a restart are unknown, not different.
  const PoolDurable& record = store_.wanted(pool);
  const bool differs = basis_.lease_over() > record.lease_over || other_mailbox(record.mailbox, basis_.digest());
  if (basis_.problem().empty() && store_.leased(pool) && differs) return {msg::LeaseCause::terms_changed};
  return source_.renewal_problem(now, pool);
}

// Failed mailbox disks cannot show a claim, so the partner's status is checked too.
bool LeaseManager::claimed(PoolIndex pool) const {
  return store_.leased(pool) && (source_.partner_claimed(pool) || view_.ownership.partner_took(pool));
}

std::optional<Instant> LeaseManager::end_of(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  // Like a start, a probe may use half of the time for the stop. The lease may be renewed or cancelled meanwhile.
  if (probes_or_is_held_back(machine)) {
    const std::optional<Instant> deadline = watchdog_deadline(pool);
    if (!deadline || !store_.leased(pool) || !store_.wanted(pool).held) return std::nullopt;
    return std::max(*deadline - basis_.grace() + view_.config.policy.lease_stop / 2,
                    view_.lifecycle.started_at() + kFirstRenewal);
  }
  const bool runs = machine.in(PoolState::serving, PoolState::starting) || machine.awaits_retry() ||
                    machine.stop_awaits_start() || (machine.awaits_lease() && machine.anything_runs());
  if (!runs || !store_.leased(pool)) return std::nullopt;
  if (leases_[pool].until != Instant()) return renewal_deadline(pool);
  const Instant since_start = view_.lifecycle.started_at() + basis_.duration();
  const std::optional<Instant> inherited = basis_.inherited_deadline();
  return inherited ? std::min(since_start, *inherited - basis_.grace()) : since_start;
}

std::optional<msg::LeaseLost> LeaseManager::take_loss(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  const std::optional<Instant> end = end_of(pool);
  const bool taken = claimed(pool);
  // A shutdown does not wait for a lease.
  const bool leaves = machine.awaits_lease() && view_.lifecycle.shutting_down() && view_.inhibitions.hands_over(pool);
  const bool ended = end && now >= *end;
  if (!ended && ((!taken && !leaves) || probes_or_is_held_back(machine))) return std::nullopt;
  leases_[pool].lost_to_claim = taken;
  Duration stop_time = view_.config.policy.lease_stop;
  if (probes_or_is_held_back(machine))
    stop_time = std::max(Duration{}, watchdog_deadline(pool).value_or(now) - basis_.grace() + stop_time - now);
  return msg::LeaseLost{problem(now, pool), taken, view_.ownership.partner_took(pool),
                        machine.anything_runs() ? std::optional(stop_time) : std::nullopt};
}

void LeaseManager::poll_pool(Instant now, PoolIndex pool, bool claim_holds) {
  if (source_.poll_pool(now, pool, claim_holds)) prepare(now, pool);
}

std::optional<Instant> LeaseManager::poll_node(Instant now) {
  const bool checks = source_.poll_node(now);
  std::optional<Instant> earliest;
  for (PoolIndex i = 0; i < leases_.size(); ++i) {
    if (!view_.pools[i].may_run()) continue;
    if (checks) prepare(now, i);
    if (const auto until = watchdog_deadline(i)) earliest = std::min(earliest.value_or(*until), *until);
  }
  return earliest;
}

// The check that begins now may start a lease, so the watchdog must be limited to its end first.
void LeaseManager::prepare(Instant now, PoolIndex pool) {
  const bool may_begin =
      can_offer(now, pool) || (view_.pools[pool].awaits_lease() && store_.leased(pool) && source_.stores_claims());
  if (basis_.has_watchdog() && may_begin) leases_[pool].prepared_until = now + basis_.duration() + basis_.grace();
}

// Keep the previous hapaird's deadline until the lease is renewed or is known to be cancelled.
std::optional<Instant> LeaseManager::watchdog_deadline(PoolIndex pool) const {
  const Lease& lease = leases_[pool];
  const bool only_waits = view_.pools[pool].awaits_lease() && !view_.pools[pool].anything_runs();
  if (only_waits || (!store_.leased(pool) && !lease.past_unknown)) return lease.prepared_until;
  if (store_.leased(pool) && lease.until != Instant()) return lease.until + basis_.grace();
  return basis_.inherited_deadline();
}

bool LeaseManager::delays_exit(Instant now) const {
  if (!view_.lifecycle.shutting_down() || now >= view_.lifecycle.shutdown_at() + kCancelTimeout ||
      !view_.partner.responds())
    return false;
  // Do not wait for an older hapaird (no usage digest), which never cancels its leases for this shutdown.
  const auto partner_cancels = [](const PartnerPool* theirs) {
    return theirs != nullptr && theirs->usage_digest != 0 && (theirs->leased || theirs->unleased);
  };
  for (PoolIndex i = 0; i < leases_.size(); ++i) {
    if (partner_cancels(view_.partner.pool(i))) return true;
    if (store_.leased(i) && view_.pools[i].may_run() && left_running(i)) return true;
  }
  return false;
}

void LeaseManager::log_left_under_lease(Instant now) {
  if (!view_.lifecycle.shutting_down() || exit_logged_ || delays_exit(now) || !basis_.deadline()) return;
  for (PoolIndex i = 0; i < leases_.size() && !exit_logged_; ++i) {
    exit_logged_ = store_.leased(i) && view_.pools[i].may_run() && left_running(i);
    if (exit_logged_) out_.log(now, i, 0, msg::LeftUnderLease{*basis_.deadline() - now});
  }
}

void LeaseManager::add_wakeups(Wakeup& wakeup, PoolIndex pool, bool claim_holds) const {
  const Lease& lease = leases_[pool];
  const auto judged_at = [this](Instant overdue) { return std::max(overdue, view_.partner.silence().caught_up_at()); };
  source_.add_wakeups(wakeup, pool, claim_holds);
  if (source_.tracks(pool)) {
    if (view_.pools[pool].may_run() && !source_.loss_logged(pool)) {
      wakeup.if_ahead(judged_at(source_.checked_at(pool) + basis_.duration() / 2));
    }
    if (!lease.offered) wakeup.if_ahead(lease.offer_from);
  }
  if (lease.offered) wakeup.if_ahead(judged_at(lease.until - basis_.duration() / 2));
  wakeup.if_ahead(absence_at(pool));
  wakeup.if_ahead(end_of(pool));
  if (delays_exit(view_.lifecycle.last_step())) wakeup.at(view_.lifecycle.shutdown_at() + kCancelTimeout);
}

}  // namespace hapair::agent
