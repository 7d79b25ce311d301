#include "agent/core/mailbox/mailbox_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

// The delay after an undecided ballot that gave no retry time.
constexpr Duration kBallotRetry = std::chrono::seconds(1);
// How often a node renews the lease of a copy that it does not serve.
constexpr Duration kCopyRenewal = std::chrono::seconds(1);

}  // namespace

void MailboxSource::on_ballot_done(Instant now, const BallotDone& event) {
  if (event.pool == state_.config.node_slot()) return node_slot_.on_ballot_done(now, event.outcome);
  PoolSlot& slot = slots_[event.pool];
  const PoolBallot purpose = std::exchange(slot.running, PoolBallot::none);
  const BallotOutcome& outcome = event.outcome;
  slot.newest = outcome.decided;
  slot.vote = outcome.vote;
  switch (outcome.kind) {
    case BallotOutcome::Kind::known:
      slot.current = true;
      state_.copy_leases.on_learned(event.pool, slot.began_at, outcome);
      if (state_.copy_leases.applies(event.pool) && !tracks(event.pool) && std::exchange(slot.loss_logged, false))
        state_.out.log(now, event.pool, 0, msg::MailboxBack{});
      break;
    case BallotOutcome::Kind::decided:
      slot.current = true;
      state_.copy_leases.on_learned(event.pool, slot.began_at, outcome);
      witness_.on_decided(now, event.pool, outcome.decided.value.epoch);
      if (purpose == PoolBallot::claim) older_.take_claim(now, event.pool);
      break;
    case BallotOutcome::Kind::overtaken:
      slot.current = true;
      state_.copy_leases.on_learned(event.pool, slot.began_at, outcome);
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
  slot.ballot_at = state_.pools[event.pool].in(PoolState::elsewhere) ? now + kBallotRetry : now;
  older_.take_ownership(now, event.pool);
}

void MailboxSource::log_loss(Instant now, PoolIndex pool, std::optional<BallotOutcome::Kind> ballot) {
  if (std::exchange(slots_[pool].loss_logged, true)) return;
  const bool claiming = state_.pools[pool].in(PoolState::fencing);
  state_.out.log(now, pool, claiming ? state_.pools[pool].decision() : 0, msg::MailboxLost{ballot, claiming});
}

void MailboxSource::on_transition(Instant now, PoolIndex pool, const Transition& row) {
  PoolSlot& slot = slots_[pool];
  if (row.to != row.from) {
    slot.current = false;
    older_.forget_claim(pool);
  }
  if (row.to == PoolState::fencing) {
    slot.loss_logged = false;
    slot.ballot_at = now;
  }
}

void MailboxSource::on_partner_restart() {
  for (PoolSlot& slot : slots_) slot.current = false;
}

void MailboxSource::update(Instant now, PoolIndex pool) {
  older_.update(pool);
  if (older_.read_overdue(now, pool)) log_loss(now, pool, std::nullopt);
}

bool MailboxSource::poll_pool(Instant now, PoolIndex pool, bool claim_holds) {
  node_slot_.note_claim(pool, claim_holds);
  if (const PoolBallot ballot = next_ballot(pool, claim_holds);
      ballot != PoolBallot::none && now >= ballot_at(pool, ballot)) {
    begin_ballot(now, pool, ballot);
  } else if (const auto due = reread_at(pool); due && now >= *due) {
    begin_ballot(now, pool, PoolBallot::learn);
  }
  return older_.poll_read(now, pool);
}

void MailboxSource::begin_ballot(Instant now, PoolIndex pool, PoolBallot ballot) {
  PoolSlot& slot = slots_[pool];
  RunBallot run{.pool = pool};
  if (ballot != PoolBallot::learn) {
    const Epoch held = state_.store.wanted(pool).epoch;
    const Epoch known = std::max({held, slot.newest->value.epoch, slot.vote ? slot.vote->epoch : Epoch()});
    const Epoch epoch = ballot == PoolBallot::claim ? state_.store.durable(pool).claim
                        : ballot == PoolBallot::own ? held
                                                    : known.next();
    run.proposal = Proposal{.epoch = epoch, .owner = state_.config.own_side(), .rests_on = slot.newest->instance};
    witness_.on_begun(pool, known);
  }
  slot.running = ballot;
  slot.began_at = now;
  slot.ballot_at = now + kBallotRetry;
  slot.current = false;
  state_.out.send(run);
}

void MailboxSource::add_wakeups(Wakeup& wakeup, PoolIndex pool, bool claim_holds) const {
  if (const PoolBallot ballot = next_ballot(pool, claim_holds); ballot != PoolBallot::none)
    wakeup.if_ahead(ballot_at(pool, ballot));
  older_.add_wakeups(wakeup, pool);
  node_slot_.add_wakeups(wakeup);
  wakeup.if_ahead(reread_at(pool));
  wakeup.if_ahead(expiry_at(pool));
}

PoolBallot MailboxSource::next_ballot(PoolIndex pool, bool claim_holds) const {
  if (slots_[pool].running != PoolBallot::none) return PoolBallot::none;
  const PoolBallot ballot = next_witness_ballot(pool);
  return ballot != PoolBallot::none ? ballot : older_.next_ballot(pool, claim_holds);
}

// The owner also completes a vote that a failed ballot has left, because the partner cannot take that for harmless.
PoolBallot MailboxSource::next_witness_ballot(PoolIndex pool) const {
  const PoolSlot& slot = slots_[pool];
  const bool voted = slot.vote && slot.vote->owner == state_.config.own_side();
  const bool owns = state_.copy_leases.applies(pool) &&
                    (state_.store.wanted().pair.same_rules ? voted && state_.pools[pool].held_here()
                                                           : tracks(pool) && older_.runs(pool));
  if (!owns && !witness_.wants_ballot(pool)) return PoolBallot::none;
  if (!slot.current || !slot.newest) return PoolBallot::learn;
  const bool unfinished = owns && voted;
  // A decision for this node would hide the partner's claim from the reads that renew the lease.
  const bool hides_claim =
      (tracks(pool) || state_.store.leased(pool)) && slot.newest->value.owner != state_.config.own_side();
  const bool wanted = unfinished || witness_.wants_ballot(pool);
  return wanted && !hides_claim && state_.copy_leases.clean(pool) ? PoolBallot::witness : PoolBallot::none;
}

std::optional<Instant> MailboxSource::reread_at(PoolIndex pool) const {
  const PoolSlot& slot = slots_[pool];
  if (!state_.copy_leases.applies(pool) || tracks(pool) || slot.running != PoolBallot::none) return std::nullopt;
  return std::max(slot.began_at + kCopyRenewal, slot.ballot_at);
}

Instant MailboxSource::ballot_at(PoolIndex pool, PoolBallot ballot) const {
  return ballot == PoolBallot::claim ? older_.claim_at(pool, witness_.awaits_link_loss(pool)) : slots_[pool].ballot_at;
}

msg::LeaseProblem MailboxSource::renewal_problem(Instant now, PoolIndex pool) const {
  if (older_.of(pool).shows == ClaimObservation::forgotten) return {msg::LeaseCause::disks_reinitialized};
  if (!allows_renewal(pool)) return {msg::LeaseCause::claimed_on_disks};
  if (now - checked_at(pool) >= basis_.duration() / 2) return {msg::LeaseCause::too_few_disks};
  return {msg::LeaseCause::not_renewed};
}

std::optional<msg::LeaseProblem> MailboxSource::agreement_problem() const {
  const std::uint64_t theirs = state_.partner.view()->mailbox;
  if (theirs == 0) return msg::LeaseProblem{msg::LeaseCause::partner_without_leases};
  if (other_mailbox(basis_.digest(), theirs)) return msg::LeaseProblem{msg::LeaseCause::different_arbiter};
  if (!theirs_.same_arbiter()) return msg::LeaseProblem{msg::LeaseCause::not_compared};
  return std::nullopt;
}

std::optional<Instant> MailboxSource::expiry_at(PoolIndex pool) const {
  const std::optional<Instant> at = older_.expiry_at(pool);
  return at ? at : node_slot_.expiry_at(pool);
}

}  // namespace hapair::agent
