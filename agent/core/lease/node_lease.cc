#include "agent/core/lease/node_lease.h"

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"

namespace hapair::agent {

bool NodeLease::binds(PoolIndex pool) const {
  return bound() && !waived() && view_.copies.own(pool).state != CopyState::sole;
}

// A restarted hapaird inherits the lease that the watchdog's deadline stands for.
Instant NodeLease::until() const {
  const std::optional<Instant> inherited = basis_.inherited_deadline();
  return until_ ? *until_ : inherited ? *inherited - basis_.grace() : Instant();
}

void NodeLease::on_check(Instant now, Instant began) {
  const bool lapsed = now >= until();
  obeyed_.reset();
  if ((bound() && !same_mailbox(store_.wanted().pair.bound->arbiter, basis_.digest())) || !renew(now, began)) return;
  // Without a stored claim, nothing shows whether the partner has taken a pool during the lapse.
  if (lapsed && !stores_claims() && bound() && !waived()) partner_.proof().on_return(now);
  if (!fresh(now)) steady_since_ = now;
  checked_at_ = std::max(checked_at_, std::optional(began));
  gate_until_ = std::max(gate_until_, std::optional(began + basis_.duration()));
  partner_.proof().end_waiver();
  was_waived_ = false;
}

// The partner may have taken a pool, unseen by this node, before it lost power. Its record must not win.
void NodeLease::on_power_off(Instant now, Instant began) {
  if (stores_claims() && now >= until() - basis_.duration() + basis_.applied_terms().over) {
    for (PoolIndex i = 0; i < entries_.size() && !epochs_raised_; ++i) {
      // A pool with held writes resumes only by the witness, and must notice a takeover.
      if (binds(i) && possesses(i) && !view_.copies.held(i))
        store_.edit(i).epoch = Epoch(view_.ownership.known_epoch(i).value() + kClaimReach + 1);
    }
    epochs_raised_ = true;
    if (!store_.flushed()) return;
  }
  renew(now, began);
}

bool NodeLease::renew(Instant now, Instant began) {
  const bool keeps_time =
      !bound() || (basis_.has_guard() && basis_.applied_terms().within(*store_.wanted().pair.bound));
  if (revoked() || !keeps_time) return false;
  if (!stores_claims() && bound() && !waived() && now >= until()) {
    if (!has_given_up_all()) return false;
    begin_again(now);
  }
  until_ = std::max(until_, std::optional(began + basis_.duration()));
  epochs_raised_ = false;
  return true;
}

void NodeLease::begin_again(Instant now) {
  began_at_ = now;
  began_serial_ = publisher_.next_serial();
  publisher_.republish();
}

void NodeLease::on_partners_claim(Instant now, std::uint64_t instance) {
  if (instance == obeyed_ || std::exchange(revoked_by_, instance) || !bound()) return;
  revoked_at_ = now;
  partner_.on_overruled(now);
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (binds(i)) cover_again(now, i);
  }
}

// A frozen pool may be unable to stop, so the watchdog guards it again.
void NodeLease::cover_again(Instant now, PoolIndex pool) {
  if (!view_.pools[pool].held_here() || covered(pool)) return;
  if (!covers_any()) until_ = now;
  entries_[pool].covered = true;
}

void NodeLease::follow_revocation(Instant now) {
  if (now >= overdue_at()) missed_ = renewal_due_at();
  // The partner has returned, and needs a moment to cancel the lease.
  if (std::exchange(was_waived_, waived()) && !waived()) until_ = now + basis_.duration();
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (!lost(now, i) || !possesses(i)) continue;
    // A restarted hapaird inherits no lease for a stopped pool. That ends its proofs, but the partner has not acted.
    if (until_ || revoked() || stores_claims() || view_.pools[i].held_here()) {
      partner_.on_overruled(now);
    } else {
      partner_.proof().on_return(now);
    }
    if (view_.copies.held(i)) cover_again(now, i);
    // A restarted hapaird inherits no deadline if its copies needed no lease, but held writes now block the stop.
    if (view_.copies.held(i) && covered(i) && !watchdog_deadline()) until_ = now;
    if (!view_.pools[i].held_here()) store_.give_up(i);
  }
  if (!revoked() || !has_given_up_all()) return;
  obeyed_ = std::exchange(revoked_by_, std::nullopt);
  if (!bound()) return;
  partner_.on_overruled(now);
  // Without a lease in this boot there is none to end, and pools that are still being probed would starve the watchdog.
  if (until_ || basis_.inherited_deadline()) until_ = Instant();
  checked_at_.reset();
  begin_again(now);
}

bool NodeLease::possesses(PoolIndex pool) const { return view_.pools[pool].held_here() || store_.kept(pool); }

bool NodeLease::has_given_up_all() const {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (binds(i) && (possesses(i) || (covered(i) && watchdog_deadline()))) return false;
  }
  return true;
}

Instant NodeLease::renewal_due_at() const {
  return std::max({checked_at_.value_or(Instant()), began_at_, view_.lifecycle.started_at()}) + basis_.duration() / 2;
}

// After a late wakeup, an answer may still be queued. That does not excuse a renewal that was overdue before.
Instant NodeLease::overdue_at() const {
  const Instant due = renewal_due_at();
  return missed_ == due ? due : std::max(due, partner_.silence().caught_up_at());
}

Instant NodeLease::end_of(PoolIndex pool) const {
  if (!until_) return std::max(until(), view_.lifecycle.started_at() + kFirstRenewal);
  // A power reading does not show whether the partner has written to its copy alone.
  const bool by_witness = view_.copy_leases.applies(pool) && checked_at_ && view_.copies.held(pool);
  const Instant end = by_witness ? *checked_at_ + basis_.duration() : *until_;
  // The disks would show a claim, so after its own stall hapaird tries a renewal before it stops the pool.
  if (!stores_claims()) return end;
  return std::clamp(partner_.silence().recovered_at(), end, end + view_.config.policy.lease_stop);
}

bool NodeLease::valid(Instant now, PoolIndex pool) const {
  return until_ && now < *until_ && now < end_of(pool) && !revoked();
}

bool NodeLease::lost(Instant now, PoolIndex pool) const {
  return binds(pool) &&
         (revoked() || (now >= end_of(pool) && (!stores_claims() || view_.ownership.partner_took(pool))));
}

// With a link, the partner cannot start the pool until it has stopped here. DRBD may not have noticed the cut yet, and
// the link may return just before the witness does, so that stop waits for another lease time.
bool NodeLease::freezes(Instant now, PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (!binds(pool) || !view_.copy_leases.applies(pool) || now < end_of(pool) || lost(now, pool)) return false;
  const std::optional<Instant>& linked_since = entries_[pool].linked_since;
  if (linked_since && now >= std::max(*linked_since, end_of(pool)) + basis_.duration()) return false;
  return machine.in(PoolState::serving) ||
         (machine.in(PoolState::probing) && (!machine.start_postponed() || machine.sequence().addresses_down()));
}

bool NodeLease::allows_permit(Instant now, PoolIndex pool) const { return !binds(pool) || valid(now, pool); }

bool NodeLease::allows_start(Instant now, PoolIndex pool) const {
  return !binds(pool) || (valid(now, pool) && basis_.guard_ready());
}

bool NodeLease::needs_cover(Instant now, PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (waived() || view_.copies.own(pool).state == CopyState::sole) return false;
  if (!machine.may_run()) return machine.in(PoolState::acquiring) || machine.used_by_others();
  if (machine.start_postponed() && !machine.anything_runs())
    return valid(now, pool) && !view_.lifecycle.shutting_down();
  if (freezes(now, pool) && machine.sequence().addresses_down()) return false;
  return machine.held_here() || !machine.in(PoolState::probing) || covered(pool);
}

// What begins after the lease has ended is not covered, or the watchdog would reset the node at once.
void NodeLease::update_cover(Instant now) {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    entry.linked_since = view_.copies.own(i).linked ? std::optional(entry.linked_since.value_or(now)) : std::nullopt;
    entry.covered = needs_cover(now, i) && (entry.covered || valid(now, i));
    if (view_.pools[i].may_run()) continue;
    entry.unknown_promise = false;
    if (store_.wanted(i).leased) store_.edit(i).leased = false;
  }
}

bool NodeLease::covers_any() const { return std::ranges::any_of(entries_, &Entry::covered); }

std::optional<Instant> NodeLease::inherited_deadline() const {
  return std::ranges::any_of(entries_, &Entry::unknown_promise) ? basis_.inherited_deadline() : std::nullopt;
}

std::optional<Instant> NodeLease::watchdog_deadline() const {
  if (!covers_any()) return std::nullopt;
  return until_ ? std::optional(*until_ + basis_.grace()) : basis_.inherited_deadline();
}

// A power reading does not move the gate: the partner may have written alone before it lost power.
CloseGateAt NodeLease::gate() const {
  CloseGateAt gate;
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (binds(i) && view_.copy_leases.applies(i)) gate.pools |= 1U << i;
  }
  if (gate.pools != 0) gate.until = gate_until_;
  return gate;
}

void NodeLease::add_wakeups(Wakeup& wakeup) const {
  if (!basis_.enabled() && !bound()) return;
  wakeup.if_ahead(overdue_at());
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (!binds(i) || !possesses(i)) continue;
    wakeup.if_ahead(end_of(i));
    if (const auto& since = entries_[i].linked_since) wakeup.if_ahead(std::max(*since, end_of(i)) + basis_.duration());
  }
}

}  // namespace hapair::agent
