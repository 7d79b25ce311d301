#include "agent/core/lease/lease_agreement.h"

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"

namespace hapair::agent {

using msg::LeaseCause;

void LeaseAgreement::update(Instant now) {
  follow_offer();
  if (lease_.bound()) return review_promise(now);
  // An earlier write that is still under way could undo the promise on disk.
  if (may_offer(now) && store_.flushed() && (!lease_.covers_any() || basis_.guard_ready()))
    store_.edit_pair().bound = basis_.terms();
}

void LeaseAgreement::follow_offer() {
  const std::optional<PartnerView>& theirs = view_.partner.view();
  const std::optional<LeaseTerms>& armed = store_.wanted().pair.armed;
  // An older release keeps no node lease.
  if (armed && view_.partner.too_old()) store_.edit_pair().armed.reset();
  if (!theirs) return;
  const bool not_shared = view_.partner.healthy() && basis_.sharing() == MailboxSeen::Sharing::not_shown;
  if (!theirs->lease.offered || not_shared) {
    // A committed claim cannot be withdrawn, so its wait may as well end.
    bool waits = false;
    for (PoolIndex i = 0; i < view_.pools.size(); ++i) waits |= source_.claim_committed(i) && theirs->lease.bound;
    if (armed && !waits) store_.edit_pair().armed.reset();
    return;
  }
  const LeaseTerms terms{theirs->lease_over, theirs->lease.fed, basis_.digest()};
  const bool confirmed =
      view_.config.has_witness() ? lease_.fresh(view_.lifecycle.last_step()) : source_.partner_is_member();
  if (armed == terms || terms.over.count() == 0) return;
  if (theirs_.can_agree() && confirmed) {
    store_.edit_pair().armed = terms;
  } else if (armed && (!terms.within(*armed) || other_mailbox(armed->arbiter, theirs->mailbox))) {
    store_.edit_pair().armed.reset();
  }
}

void LeaseAgreement::review_promise(Instant now) {
  // A third mailbox disk may be read only later.
  const std::uint64_t arbiter = store_.wanted().pair.bound->arbiter;
  if (same_mailbox(arbiter, basis_.digest()) && (arbiter | basis_.digest()) != arbiter)
    store_.edit_pair().bound->arbiter |= basis_.digest();
  if (!std::exchange(withdrawn_, obstacle(now)) && withdrawn_) {
    withdrawn_serial_ = publisher_.next_serial();
    publisher_.republish();
  }
  if (!withdrawn_ || !partner_has_cancelled()) return;
  store_.edit_pair().bound.reset();
  if (std::exchange(withdrawn_, std::nullopt) != LeaseCause::not_renewed) return;
  // An intermittent arbiter would soon cost the new lease too.
  const bool again = failed_at_ && now < *failed_at_ + kSteadyTime;
  offer_from_ = now + (again ? kSteadyTime : 2 * basis_.duration());
  failed_at_ = now;
}

std::optional<LeaseCause> LeaseAgreement::obstacle(Instant now) const {
  const std::optional<PartnerView>& theirs = view_.partner.view();
  const std::optional<LeaseTerms>& terms = store_.wanted().pair.bound;
  if (!basis_.enabled()) return LeaseCause::terms_changed;
  if (awaits_watchdog_test()) return LeaseCause::untested_watchdog;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (left_running(i)) return LeaseCause::hapaird_stopping;
  }
  // A partner that shuts down takes nothing over, so a lease would only put this node's pools at risk.
  if (theirs && theirs->leaving && !view_.lifecycle.shutting_down() &&
      any_in(view_.pools, PoolState::acquiring, PoolState::starting, PoolState::serving))
    return LeaseCause::partner_leaving;
  if (theirs && other_mailbox(basis_.digest(), theirs->mailbox)) return LeaseCause::arbiter_changed;
  const bool other_times = terms && (terms->over != basis_.terms().over || terms->fed != basis_.terms().fed);
  if ((terms && other_mailbox(terms->arbiter, basis_.digest())) || (basis_.has_guard() && other_times))
    return LeaseCause::terms_changed;
  if (!lease_.revoked() && now >= lease_.overdue_at()) return LeaseCause::not_renewed;
  return std::nullopt;
}

// During an upgrade, the partner cannot run the test yet, so the lease stays as it was.
bool LeaseAgreement::awaits_watchdog_test() const {
  const std::optional<PartnerView>& theirs = view_.partner.view();
  return !basis_.gated() && basis_.has_watchdog() && !basis_.has_tested_watchdog() && theirs && theirs->tests_devices;
}

bool LeaseAgreement::left_running(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  return view_.lifecycle.shutting_down() && lease_.covered(pool) &&
         (!view_.inhibitions.hands_over(pool) || machine.in(PoolState::failed) || machine.used_by_others());
}

bool LeaseAgreement::may_offer(Instant now) const {
  return lease_.fresh(now) && !lease_.revoked() && basis_.has_guard() && theirs_.can_agree() && now >= offer_from_ &&
         !view_.partner.view()->leaving && !view_.lifecycle.shutting_down() && !obstacle(now);
}

// Before it disarmed, the partner may have taken a pool that this node still counts as its own.
bool LeaseAgreement::partner_has_cancelled() const {
  const std::optional<PartnerView>& theirs = view_.partner.view();
  if (!theirs || theirs->lease.armed || lease_.revoked()) return false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const bool contested = theirs->pools[i].claim != Epoch() || view_.ownership.partner_took(i);
    if (contested && lease_.binds(i) && (view_.pools[i].held_here() || store_.kept(i))) return false;
    // Only the watchdog can end a stop that is blocked because the partner has the only current copy.
    if (lease_.covered(i) && view_.copies.held(i) && theirs->pools[i].copy.state == CopyState::sole) return false;
  }
  return view_.partner.has_seen(withdrawn_serial_);
}

PublishedLease LeaseAgreement::published() const {
  const bool bound = lease_.bound();
  const bool unseen = withdrawn_ && !view_.partner.has_seen(withdrawn_serial_);
  return {.offered = bound && !withdrawn_ && store_.durable().pair.bound,
          .bound = bound,
          .armed = store_.may_be_armed(),
          .wants_acknowledgment = unseen || lease_.awaits_acknowledgment(),
          .fed = store_.wanted().pair.bound.value_or(LeaseTerms{}).fed};
}

// A node that has lost its record does not know what it has promised, so it waits until the partner disarms.
bool LeaseAgreement::accepts_partners_word(Instant now, PoolIndex pool) const {
  if (!lease_.bound()) return !view_.partner.view()->lease.armed;
  return lease_.allows_permit(now, pool) && !lease_.awaits_acknowledgment();
}

bool LeaseAgreement::delays_exit(Instant now) const {
  const std::optional<PartnerView>& theirs = view_.partner.view();
  if (!view_.lifecycle.shutting_down() || now >= view_.lifecycle.shutdown_at() + kCancelTimeout ||
      !view_.partner.responds() || !theirs)
    return false;
  const bool partner_serves = !theirs->leaving && std::ranges::any_of(theirs->pools, [](const PartnerPool& pool) {
    return pool.state == PoolState::acquiring || pool.state == PoolState::starting || pool.state == PoolState::serving;
  });
  return withdrawn_ == LeaseCause::hapaird_stopping || (theirs->lease.bound && partner_serves);
}

void LeaseAgreement::add_wakeups(Wakeup& wakeup) const {
  if (!lease_.bound()) wakeup.if_ahead(offer_from_);
  if (delays_exit(view_.lifecycle.last_step())) wakeup.at(view_.lifecycle.shutdown_at() + kCancelTimeout);
}

}  // namespace hapair::agent
