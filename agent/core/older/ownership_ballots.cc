#include "agent/core/older/ownership_ballots.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/arbiter/lease.h"

namespace hapair::agent {
namespace {

// How long after the silence timeout a claim waits for DRBD to notice the silence too.
constexpr Duration kLinkLossWait = std::chrono::seconds(3);

}  // namespace

std::vector<LeaseSource::Check> OwnershipBallots::on_disks_read(Instant now, const OwnershipSeen& event) {
  if (event.pool >= entries_.size()) return {};
  Entry& entry = entries_[event.pool];
  if (!entry.own || event.look.began <= entry.checked_at) return {};
  entry.checked_at = event.look.began;
  entry.shows = event.look.shows;
  state_.copy_leases.on_checked(event.pool, event.look);
  const bool recovered =
      now - entry.checked_at < basis_.duration() / 2 && std::exchange(slots_[event.pool].loss_logged, false);
  if (recovered) state_.out.log(now, event.pool, 0, msg::MailboxBack{});
  return {{event.pool, entry.checked_at, recovered}};
}

void OwnershipBallots::take_ownership(Instant now, PoolIndex pool) {
  Entry& entry = entries_[pool];
  const ccm::OwnershipValue& value = slots_[pool].newest->value;
  if (!runs(pool) || entry.own || value.owner != state_.config.own_side() ||
      value.epoch < state_.store.wanted(pool).epoch)
    return;
  entry.own = slots_[pool].newest;
  entry.checked_at = entry.read_at = now;
  slots_[pool].loss_logged = false;
}

void OwnershipBallots::take_claim(Instant now, PoolIndex pool) {
  const ccm::OwnershipValue& value = slots_[pool].newest->value;
  const PoolDurable& record = state_.store.durable(pool);
  const PoolMachine& machine = state_.pools[pool];
  if (!machine.in(PoolState::fencing) || value.owner != state_.config.own_side() || value.epoch < record.claim) return;
  entries_[pool].claim = slots_[pool].newest;
  entries_[pool].claim_committed_at = now;
  state_.out.log(now, pool, machine.decision(), msg::ClaimCommitted{value.epoch, expiry_wait(record.lease_over)});
}

void OwnershipBallots::update(PoolIndex pool) {
  Entry& entry = entries_[pool];
  const OwnershipStore& store = state_.store;
  // If the ownership on the disks is outdated or lost, commit it again. That is safe only without a lease.
  if (entry.own && !store.leased(pool) &&
      (entry.own->value.epoch < store.wanted(pool).epoch || !renews_lease(entry.shows) ||
       store.wanted().pair.same_rules)) {
    entry.own.reset();
    slots_[pool].current = false;
    entry.shows = ClaimObservation::none;
  }
  if (!state_.pools[pool].may_run()) {
    entry.own.reset();
    entry.checked_at = Instant();
    entry.shows = ClaimObservation::none;
  }
}

bool OwnershipBallots::read_overdue(Instant now, PoolIndex pool) const {
  const Entry& entry = entries_[pool];
  return entry.own && now - entry.checked_at >= basis_.duration() / 2 && now >= state_.partner.silence().caught_up_at();
}

bool OwnershipBallots::poll_read(Instant now, PoolIndex pool) {
  Entry& entry = entries_[pool];
  if (!entry.own || !state_.pools[pool].may_run() || now < entry.read_at) return false;
  entry.read_at = now + renewal_interval(basis_.duration());
  state_.out.send(ReadOwnership{pool});
  return true;
}

void OwnershipBallots::add_wakeups(Wakeup& wakeup, PoolIndex pool) const {
  if (entries_[pool].own && state_.pools[pool].may_run()) wakeup.if_ahead(entries_[pool].read_at);
}

bool OwnershipBallots::runs(PoolIndex pool) const {
  const PoolMachine& machine = state_.pools[pool];
  if (state_.store.leased(pool)) return machine.in(PoolState::starting, PoolState::serving, PoolState::probing);
  return !state_.store.wanted().pair.same_rules && machine.in(PoolState::starting, PoolState::serving);
}

PoolBallot OwnershipBallots::next_ballot(PoolIndex pool, bool claim_holds) const {
  const PoolSlot& slot = slots_[pool];
  const bool known = slot.current && slot.newest;
  if (runs(pool)) {
    if (entries_[pool].own) return PoolBallot::none;
    if (!known) return PoolBallot::learn;
    // Propose nothing under a lease: if the disks do not name this node, its ownership was lost or taken.
    return state_.store.leased(pool) ? PoolBallot::none : PoolBallot::own;
  }
  // Commit only a claim whose reason still holds, because a committed claim cannot be withdrawn.
  if (claim_holds && theirs_.pool_armed(pool)) {
    if (entries_[pool].claim) return PoolBallot::none;
    if (!known) return PoolBallot::learn;
    // If these disks lack the owner's epoch, the owner is reading other slots and would not see the claim.
    return slot.newest->value.epoch >= state_.store.durable(pool).armed ? PoolBallot::claim : PoolBallot::none;
  }
  return theirs_.may_arm(pool) ? PoolBallot::learn : PoolBallot::none;
}

// Wait for the silence timeout, because a committed claim stops even an owner that was only briefly silent.
// Also wait for the replication link to end, or the start would need a second ballot and one more lease.
Instant OwnershipBallots::claim_at(PoolIndex pool, bool awaits_link_loss) const {
  const Claim& claim = state_.pools[pool].claim();
  const Instant rested = std::max(slots_[pool].ballot_at, claim.written_at + kClaimRests);
  if (claim.cause == ClaimCause::force) return rested;
  return std::max(rested, state_.partner.silence_over_at() + (awaits_link_loss ? kLinkLossWait : Duration()));
}

std::optional<Epoch> OwnershipBallots::partner_epoch(PoolIndex pool) const {
  const PoolSlot& slot = slots_[pool];
  if (!slot.current || !slot.newest || slot.newest->value.owner != ccm::other(state_.config.own_side()))
    return std::nullopt;
  return slot.newest->value.epoch;
}

bool OwnershipBallots::partner_claimed(PoolIndex pool) const {
  if (entries_[pool].own) return entries_[pool].shows == ClaimObservation::decided;
  const auto epoch = partner_epoch(pool);
  return epoch && *epoch > state_.store.wanted(pool).epoch;
}

bool OwnershipBallots::confirms_owner(PoolIndex pool) const {
  const auto epoch = partner_epoch(pool);
  return epoch && *epoch >= state_.partner.pool(pool)->epoch;
}

std::optional<Instant> OwnershipBallots::expiry_at(PoolIndex pool) const {
  const Entry& entry = entries_[pool];
  if (!state_.pools[pool].in(PoolState::fencing) || !entry.claim || !theirs_.pool_armed(pool)) return std::nullopt;
  return entry.claim_committed_at + expiry_wait(state_.store.durable(pool).lease_over);
}

std::optional<TakeoverPermit> OwnershipBallots::expiry_permit(Instant now, PoolIndex pool) const {
  const Entry& entry = entries_[pool];
  if (const auto at = expiry_at(pool); !at || now < *at) return std::nullopt;
  return TakeoverPermit::from_expiry(state_.store.durable(pool), state_.config.partner, *entry.claim,
                                     entry.claim_committed_at, now);
}

}  // namespace hapair::agent
