#include "agent/core/lease/mailbox_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

// The delay after an undecided ballot that gave no retry time.
constexpr Duration kBallotRetry = std::chrono::seconds(1);
// How often a node reads the witness of each replicated pool.
constexpr Duration kCopyRenewal = std::chrono::seconds(1);

}  // namespace

void MailboxSource::on_ballot_done(Instant now, const BallotDone& event) {
  if (event.pool == state_.config.node_slot()) return node_slot_.on_ballot_done(now, event.outcome);
  Slot& slot = slots_[event.pool];
  slot.running = false;
  const BallotOutcome& outcome = event.outcome;
  slot.newest = outcome.decided;
  slot.vote = outcome.vote;
  switch (outcome.kind) {
    case BallotOutcome::Kind::known:
      slot.current = true;
      state_.copy_leases.on_learned(event.pool, slot.began_at, outcome);
      if (std::exchange(slot.loss_logged, false)) state_.out.log(now, event.pool, 0, msg::MailboxBack{});
      break;
    case BallotOutcome::Kind::decided:
      slot.current = true;
      state_.copy_leases.on_learned(event.pool, slot.began_at, outcome);
      witness_.on_decided(event.pool, outcome.decided.value.epoch);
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
}

void MailboxSource::log_loss(Instant now, PoolIndex pool, BallotOutcome::Kind ballot) {
  if (std::exchange(slots_[pool].loss_logged, true)) return;
  const bool claiming = state_.pools[pool].in(PoolState::fencing);
  state_.out.log(now, pool, claiming ? state_.pools[pool].decision() : 0, msg::MailboxLost{ballot, claiming});
}

void MailboxSource::on_transition(Instant now, PoolIndex pool, const Transition& row) {
  Slot& slot = slots_[pool];
  if (row.to != row.from) slot.current = false;
  if (row.to == PoolState::fencing) {
    slot.loss_logged = false;
    slot.ballot_at = now;
  }
}

void MailboxSource::on_partner_restart() {
  for (Slot& slot : slots_) slot.current = false;
}

void MailboxSource::poll_pool(Instant now, PoolIndex pool, bool claim_holds) {
  node_slot_.note_claim(pool, claim_holds);
  if (const Ballot ballot = next_ballot(pool); ballot != Ballot::none && now >= slots_[pool].ballot_at) {
    begin_ballot(now, pool, ballot);
  } else if (const auto due = reread_at(pool); due && now >= *due) {
    begin_ballot(now, pool, Ballot::learn);
  }
}

void MailboxSource::begin_ballot(Instant now, PoolIndex pool, Ballot ballot) {
  Slot& slot = slots_[pool];
  RunBallot run{.pool = pool};
  if (ballot == Ballot::propose) {
    const Epoch known =
        std::max({state_.store.wanted(pool).epoch, slot.newest->value.epoch, slot.vote ? slot.vote->epoch : Epoch()});
    run.proposal =
        Proposal{.epoch = known.next(), .owner = state_.config.own_side(), .rests_on = slot.newest->instance};
    witness_.on_begun(pool, known);
  }
  slot.running = true;
  slot.began_at = now;
  slot.ballot_at = now + kBallotRetry;
  slot.current = false;
  state_.out.send(run);
}

void MailboxSource::add_wakeups(Wakeup& wakeup, PoolIndex pool) const {
  if (next_ballot(pool) != Ballot::none) wakeup.if_ahead(slots_[pool].ballot_at);
  node_slot_.add_wakeups(wakeup);
  wakeup.if_ahead(reread_at(pool));
  wakeup.if_ahead(expiry_at(pool));
}

// The owner also completes a vote that a failed ballot has left, because the partner cannot take that for harmless.
MailboxSource::Ballot MailboxSource::next_ballot(PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  const bool unfinished = state_.copy_leases.applies(pool) && slot.vote &&
                          slot.vote->owner == state_.config.own_side() && state_.pools[pool].held_here();
  if (slot.running || (!unfinished && !witness_.wants_ballot(pool))) return Ballot::none;
  if (!slot.current || !slot.newest) return Ballot::learn;
  return state_.copy_leases.clean(pool) ? Ballot::propose : Ballot::none;
}

std::optional<Instant> MailboxSource::reread_at(PoolIndex pool) const {
  const Slot& slot = slots_[pool];
  if (!state_.copy_leases.applies(pool) || slot.running) return std::nullopt;
  return std::max(slot.began_at + kCopyRenewal, slot.ballot_at);
}

std::optional<msg::LeaseProblem> MailboxSource::agreement_problem() const {
  const std::uint64_t theirs = state_.partner.view()->mailbox;
  if (theirs == 0) return msg::LeaseProblem{msg::LeaseCause::partner_without_leases};
  if (other_mailbox(basis_.digest(), theirs)) return msg::LeaseProblem{msg::LeaseCause::different_arbiter};
  if (!theirs_.same_arbiter()) return msg::LeaseProblem{msg::LeaseCause::not_compared};
  return std::nullopt;
}

}  // namespace hapair::agent
