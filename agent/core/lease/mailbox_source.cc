#include "agent/core/lease/mailbox_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

// The delay after an undecided ballot that gave no retry time.
constexpr Duration kBallotRetry = std::chrono::seconds(1);
// How often a node renews the lease of a copy that it does not serve.
constexpr Duration kCopyRenewal = std::chrono::seconds(1);
// How long after the silence timeout a claim waits for DRBD to notice the silence too.
constexpr Duration kLinkLossWait = std::chrono::seconds(3);

}  // namespace

MailboxSource::MailboxSource(const EngineConfig& config, Outbox& out, const OwnershipStore& store,
                             const PartnerTracker& partner, const Pools& pools, const LeaseBasis& basis,
                             const PartnerLeases& partner_leases, CopyLeases& copy_leases, WitnessBallots& witness,
                             NodeSlot& node_slot)
    : config_(config),
      out_(out),
      store_(store),
      partner_(partner),
      pools_(pools),
      basis_(basis),
      partner_leases_(partner_leases),
      copy_leases_(copy_leases),
      witness_(witness),
      node_slot_(node_slot) {}

std::vector<LeaseSource::Check> MailboxSource::on_disks_read(Instant now, const OwnershipSeen& event) {
  if (event.pool >= slots_.size()) return {};
  Slot& slot = slots_[event.pool];
  if (!slot.own || event.look.began <= slot.checked_at) return {};
  slot.checked_at = event.look.began;
  slot.shows = event.look.shows;
  copy_leases_.on_checked(event.pool, event.look);
  const bool recovered = now - slot.checked_at < basis_.duration() / 2 && std::exchange(slot.loss_logged, false);
  if (recovered) out_.log(now, event.pool, 0, msg::MailboxBack{});
  return {{event.pool, slot.checked_at, recovered}};
}

void MailboxSource::on_ballot_done(Instant now, const BallotDone& event) {
  if (event.pool == config_.node_slot()) return node_slot_.on_ballot_done(now, event.outcome);
  Slot& slot = slots_[event.pool];
  const Ballot purpose = std::exchange(slot.running, Ballot::none);
  const BallotOutcome& outcome = event.outcome;
  slot.newest = outcome.decided;
  slot.vote = outcome.vote;
  switch (outcome.kind) {
    case BallotOutcome::Kind::known:
      slot.current = true;
      copy_leases_.on_learned(event.pool, slot.began_at, outcome);
      if (copy_leases_.applies(event.pool) && !slot.own && std::exchange(slot.loss_logged, false))
        out_.log(now, event.pool, 0, msg::MailboxBack{});
      break;
    case BallotOutcome::Kind::decided:
      slot.current = true;
      copy_leases_.on_learned(event.pool, slot.began_at, outcome);
      witness_.on_decided(now, event.pool, outcome.decided.value.epoch);
      if (purpose == Ballot::claim) take_claim(now, event.pool);
      break;
    case BallotOutcome::Kind::overtaken:
      slot.current = true;
      copy_leases_.on_learned(event.pool, slot.began_at, outcome);
      slot.ballot_at = now + kBallotRetry / 10;
      return;
    case BallotOutcome::Kind::lost:
      slot.current = false;
      slot.ballot_at = now + std::max(outcome.wait, Duration(1));
      return;
    case BallotOutcome::Kind::no_majority:
    case BallotOutcome::Kind::unfounded:
      slot.current = false;
      slot.ballot_at = now + kBallotRetry;
      log_loss(now, event.pool, outcome.kind);
      return;
  }
  // If the partner serves the pool, this node only waits for the partner's ballot, so it polls slowly.
  slot.ballot_at = pools_[event.pool].in(PoolState::elsewhere) ? now + kBallotRetry : now;
  take_ownership(now, event.pool);
}

// Adopts a decision that names this node as the owner, even if an earlier hapaird committed it.
void MailboxSource::take_ownership(Instant now, PoolIndex pool) {
  Slot& slot = slots_[pool];
  const ccm::OwnershipValue& value = slot.newest->value;
  if (!runs(pool) || slot.own || value.owner != config_.own_side() || value.epoch < store_.wanted(pool).epoch) return;
  slot.own = slot.newest;
  slot.checked_at = slot.read_at = now;
  slot.loss_logged = false;
}

void MailboxSource::take_claim(Instant now, PoolIndex pool) {
  Slot& slot = slots_[pool];
  const ccm::OwnershipValue& value = slot.newest->value;
  const PoolDurable& record = store_.durable(pool);
  if (!pools_[pool].in(PoolState::fencing) || value.owner != config_.own_side() || value.epoch < record.claim) return;
  slot.claim = slot.newest;
  slot.claim_committed_at = now;
  out_.log(now, pool, pools_[pool].decision(), msg::ClaimCommitted{value.epoch, expiry_wait(record.lease_over)});
}

void MailboxSource::log_loss(Instant now, PoolIndex pool, std::optional<BallotOutcome::Kind> ballot) {
  if (std::exchange(slots_[pool].loss_logged, true)) return;
  const bool claiming = pools_[pool].in(PoolState::fencing);
  out_.log(now, pool, claiming ? pools_[pool].decision() : 0, msg::MailboxLost{ballot, claiming});
}

void MailboxSource::on_transition(Instant now, PoolIndex pool, const Transition& row) {
  Slot& slot = slots_[pool];
  if (row.to != row.from) {
    slot.current = false;
    slot.claim.reset();
  }
  if (row.to == PoolState::fencing) {
    slot.loss_logged = false;
    slot.ballot_at = now;
  }
}

void MailboxSource::on_partner_restart() {
  for (Slot& slot : slots_) slot.current = false;
}

void MailboxSource::update(Instant now, PoolIndex pool) {
  Slot& slot = slots_[pool];
  // If the ownership on the disks is outdated or lost, commit it again. That is safe only without a lease.
  if (slot.own && !store_.leased(pool) &&
      (slot.own->value.epoch < store_.wanted(pool).epoch || !allows_renewal(pool) || store_.wanted().pair.same_rules)) {
    slot.own.reset();
    slot.current = false;
    slot.shows = ClaimObservation::none;
  }
  if (!pools_[pool].may_run()) {
    slot.own.reset();
    slot.checked_at = Instant();
    slot.shows = ClaimObservation::none;
  }
  if (slot.own && now - slot.checked_at >= basis_.duration() / 2 && now >= partner_.silence().caught_up_at()) {
    log_loss(now, pool, std::nullopt);
  }
}

bool MailboxSource::poll_pool(Instant now, PoolIndex pool, bool claim_holds) {
  Slot& slot = slots_[pool];
  node_slot_.note_claim(pool, claim_holds);
  if (const Ballot ballot = next_ballot(pool, claim_holds); ballot != Ballot::none && now >= ballot_at(pool, ballot)) {
    begin_ballot(now, pool, ballot);
  } else if (const auto due = reread_at(pool); due && now >= *due) {
    begin_ballot(now, pool, Ballot::learn);
  }
  if (!slot.own || !pools_[pool].may_run() || now < slot.read_at) return false;
  slot.read_at = now + renewal_interval(basis_.duration());
  out_.send(ReadOwnership{pool});
  return true;
}

void MailboxSource::begin_ballot(Instant now, PoolIndex pool, Ballot ballot) {
  Slot& slot = slots_[pool];
  RunBallot run{.pool = pool};
  if (ballot != Ballot::learn) {
    const Epoch held = store_.wanted(pool).epoch;
    const Epoch known = std::max({held, slot.newest->value.epoch, slot.vote ? slot.vote->epoch : Epoch()});
    const Epoch epoch = ballot == Ballot::claim ? store_.durable(pool).claim
                        : ballot == Ballot::own ? held
                                                : known.next();
    run.proposal = Proposal{.epoch = epoch, .owner = config_.own_side(), .rests_on = slot.newest->instance};
    witness_.on_begun(pool, known);
  }
  slot.running = ballot;
  slot.began_at = now;
  slot.ballot_at = now + kBallotRetry;
  slot.current = false;
  out_.send(run);
}

void MailboxSource::add_wakeups(Wakeup& wakeup, PoolIndex pool, bool claim_holds) const {
  if (const Ballot ballot = next_ballot(pool, claim_holds); ballot != Ballot::none)
    wakeup.if_ahead(ballot_at(pool, ballot));
  if (slots_[pool].own && pools_[pool].may_run()) wakeup.if_ahead(slots_[pool].read_at);
  node_slot_.add_wakeups(wakeup);
  wakeup.if_ahead(reread_at(pool));
  wakeup.if_ahead(expiry_at(pool));
}

bool MailboxSource::runs(PoolIndex pool) const {
  if (store_.leased(pool)) return pools_[pool].in(PoolState::starting, PoolState::serving, PoolState::probing);
  return !store_.wanted().pair.same_rules && pools_[pool].in(PoolState::starting, PoolState::serving);
}

MailboxSource::Ballot MailboxSource::next_ballot(PoolIndex pool, bool claim_holds) const {
  const Slot& slot = slots_[pool];
  if (slot.running != Ballot::none) return Ballot::none;
  const bool known = slot.current && slot.newest;
  if (const Ballot ballot = next_witness_ballot(pool); ballot != Ballot::none) return ballot;
  if (runs(pool)) {
    if (slot.own) return Ballot::none;
    if (!known) return Ballot::learn;
    // Propose nothing under a lease: if the disks do not name this node, its ownership was lost or taken.
    return store_.leased(pool) ? Ballot::none : Ballot::own;
  }
  // Commit only a claim whose reason still holds, because a committed claim cannot be withdrawn.
  if (claim_holds && partner_leases_.pool_armed(pool)) {
    if (slot.claim) return Ballot::none;
    if (!known) return Ballot::learn;
    // If these disks lack the owner's epoch, the owner is reading other slots and would not see the claim.
    return slot.newest->value.epoch >= store_.durable(pool).armed ? Ballot::claim : Ballot::none;
  }
  return partner_leases_.may_arm(pool) ? Ballot::learn : Ballot::none;
}

// The owner also completes a vote that a failed ballot has left, because the partner cannot take that for harmless.
MailboxSource::Ballot MailboxSource::next_witness_ballot(PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  const bool voted = slot.vote && slot.vote->owner == config_.own_side();
  const bool owns = copy_leases_.applies(pool) &&
                    (store_.wanted().pair.same_rules ? voted && pools_[pool].held_here() : slot.own && runs(pool));
  if (!owns && !witness_.wants_ballot(pool)) return Ballot::none;
  if (!slot.current || !slot.newest) return Ballot::learn;
  const bool unfinished = owns && voted;
  // A decision for this node would hide the partner's claim from the reads that renew the lease.
  const bool hides_claim = (slot.own || store_.leased(pool)) && slot.newest->value.owner != config_.own_side();
  const bool wanted = unfinished || witness_.wants_ballot(pool);
  return wanted && !hides_claim && copy_leases_.clean(pool) ? Ballot::witness : Ballot::none;
}

std::optional<Instant> MailboxSource::reread_at(PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  if (!copy_leases_.applies(pool) || slot.own || slot.running != Ballot::none) return std::nullopt;
  return std::max(slot.began_at + kCopyRenewal, slot.ballot_at);
}

// Wait for the silence timeout, because a committed claim stops even an owner that was only briefly silent.
// Also wait for the replication link to end, or the start would need a second ballot and one more lease.
Instant MailboxSource::ballot_at(PoolIndex pool, Ballot ballot) const {
  if (ballot != Ballot::claim) return slots_[pool].ballot_at;
  const Claim& claim = pools_[pool].claim();
  const Instant rested = std::max(slots_[pool].ballot_at, claim.written_at + kClaimRests);
  if (claim.cause == ClaimCause::force) return rested;
  return std::max(rested, partner_.silence_over_at() + (witness_.awaits_link_loss(pool) ? kLinkLossWait : Duration()));
}

std::optional<Epoch> MailboxSource::partner_epoch(PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  if (!slot.current || !slot.newest || slot.newest->value.owner != ccm::other(config_.own_side())) return std::nullopt;
  return slot.newest->value.epoch;
}

bool MailboxSource::partner_claimed(PoolIndex pool) const {
  if (slots_[pool].own) return slots_[pool].shows == ClaimObservation::decided;
  const auto epoch = partner_epoch(pool);
  return epoch && *epoch > store_.wanted(pool).epoch;
}

bool MailboxSource::confirms_owner(PoolIndex pool) const {
  const auto epoch = partner_epoch(pool);
  return epoch && *epoch >= partner_.pool(pool)->epoch;
}

msg::LeaseProblem MailboxSource::renewal_problem(Instant now, PoolIndex pool) const {
  if (slots_[pool].shows == ClaimObservation::forgotten) return {msg::LeaseCause::disks_reinitialized};
  if (!allows_renewal(pool)) return {msg::LeaseCause::claimed_on_disks};
  if (now - checked_at(pool) >= basis_.duration() / 2) return {msg::LeaseCause::too_few_disks};
  return {msg::LeaseCause::not_renewed};
}

std::optional<msg::LeaseProblem> MailboxSource::agreement_problem() const {
  const std::uint64_t theirs = partner_.view()->mailbox;
  if (theirs == 0) return msg::LeaseProblem{msg::LeaseCause::partner_without_leases};
  if (other_mailbox(basis_.digest(), theirs)) return msg::LeaseProblem{msg::LeaseCause::different_arbiter};
  if (!partner_leases_.same_arbiter()) return msg::LeaseProblem{msg::LeaseCause::not_compared};
  return std::nullopt;
}

std::optional<Instant> MailboxSource::expiry_at(PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  if (!pools_[pool].in(PoolState::fencing) || !slot.claim || !partner_leases_.pool_armed(pool))
    return node_slot_.expiry_at(pool);
  return slot.claim_committed_at + expiry_wait(store_.durable(pool).lease_over);
}

std::optional<TakeoverPermit> MailboxSource::expiry_permit(Instant now, PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  if (const auto at = expiry_at(pool); !at || now < *at || !slot.claim) return std::nullopt;
  return TakeoverPermit::from_expiry(store_.durable(pool), config_.partner, *slot.claim, slot.claim_committed_at, now);
}

}  // namespace hapair::agent
