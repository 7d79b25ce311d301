#include "agent/core/lease/node_slot.h"

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/proof_text.h"

namespace hapair::agent {

void NodeSlot::on_ballot_done(Instant now, const BallotOutcome& outcome) {
  using Kind = BallotOutcome::Kind;
  const Ballot purpose = std::exchange(running_, Ballot::none);
  if (outcome.kind == Kind::lost) due_ = now + outcome.wait;
  if (outcome.kind == Kind::lost || outcome.kind == Kind::no_majority || outcome.kind == Kind::unfounded) {
    newest_.reset();
    if (outcome.kind != Kind::lost && now >= lease_.overdue_at()) log_outage(now, outcome.kind);
    return;
  }
  newest_ = outcome;
  follow_series(now, outcome.decided);
  const bool revocation = kind_of(outcome.decided.value) == SlotDecision::revocation;
  if (revocation && blocks(outcome.decided.value)) {
    committed_.reset();
    lease_.on_partners_claim(now, outcome.decided.instance);
  } else if (revocation && purpose == Ballot::claim && outcome.kind == Kind::decided) {
    take_claim(now);
  }
  // The outcome of a proposal may rest on an earlier read.
  if (purpose != Ballot::read) {
    newest_.reset();
    due_ = now;
  } else if (!blocks(outcome.decided.value) && !vote_blocks()) {
    lease_.on_check(now, began_at_);
  }
  if (lease_.fresh(now) && std::exchange(outage_logged_, false)) out_.log(now, 0, msg::MailboxBack{});
}

void NodeSlot::follow_series(Instant now, const ccm::OwnershipDecision& decided) {
  if (decided.value.owner != view_.config.own_side() || kind_of(decided.value) == SlotDecision::answer)
    return series_.reset();
  const bool unbroken = series_ && decided.instance <= series_->instance + 1;
  series_ = {.since = unbroken ? series_->since : now, .instance = decided.instance};
}

void NodeSlot::take_claim(Instant now) {
  committed_ = {.began = began_at_, .at = now, .series_since = series_ ? series_->since : now};
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (const auto at = expiry_at(i))
      out_.log(now, i, view_.pools[i].decision(), msg::ClaimCommitted{view_.store.durable(i).claim, *at - now});
  }
}

void NodeSlot::log_outage(Instant now, std::optional<BallotOutcome::Kind> kind) {
  if (std::exchange(outage_logged_, true)) return;
  out_.log(now, claims_ == 0 ? 0 : view_.partner.decision(), msg::MailboxLost{kind, claims_ != 0});
}

// A committed claim stops even an owner that was only briefly silent. So it waits for the silence timeout, also after
// an outage that may have hidden both the disks and the partner.
std::optional<Instant> NodeSlot::claim_at() const {
  if (committed_ || !theirs_.armed() || lease_.revoked()) return std::nullopt;
  const PartnerTracker& partner = view_.partner;
  std::optional<Instant> earliest;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if ((claims_ >> i & 1U) == 0) continue;
    const Claim& claim = view_.pools[i].claim();
    Instant at = claim.written_at + kClaimRests;
    if (claim.cause != ClaimCause::force)
      at = std::max({at, partner.silence_over_at(), lease_.steady_since() + partner.silence_timeout()});
    if (claim.automatic() && partner.contact().alone()) {
      if (!view_.config.policy.has_mailbox) continue;  // without heartbeats there, a healthy partner would be silent
      at = std::max(at, partner.contact().wait_ends());
    }
    earliest = std::min(earliest.value_or(at), at);
  }
  return earliest;
}

std::optional<Proposal> NodeSlot::next_proposal(Instant now) const {
  if (!newest_) return std::nullopt;
  const ccm::OwnershipDecision& decided = newest_->decided;
  const auto own = [&](SlotDecision kind) {
    return Proposal{epoch_for(kind, decided.instance + 1), view_.config.own_side(), decided.instance};
  };
  if (vote_blocks()) {
    // The vote may have been decided. Until it is, the lease cannot be renewed.
    const bool completes = kind_of(*newest_->vote) == SlotDecision::challenge || !lease_.bound() ||
                           now >= lease_.overdue_at() + basis_.duration() / 2;
    if (!completes) return std::nullopt;
    return Proposal{newest_->vote->epoch, newest_->vote->owner, decided.instance};
  }
  if (blocks(decided.value)) {
    const bool answers = kind_of(decided.value) == SlotDecision::challenge || lease_.has_obeyed(decided.instance);
    return answers ? std::optional(own(SlotDecision::answer)) : std::nullopt;
  }
  const std::optional<Instant> at = claim_at();
  if (!at || !lease_.fresh(now)) return std::nullopt;
  if (now >= *at) return own(SlotDecision::revocation);
  const bool stands = decided.value.owner == view_.config.own_side() && kind_of(decided.value) != SlotDecision::answer;
  if (stands || challenged_ || view_.partner.responds()) return std::nullopt;
  return own(SlotDecision::challenge);
}

void NodeSlot::poll(Instant now) {
  bool awaited = false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) awaited |= expiry_at(i).has_value();
  if (!awaited) committed_.reset();
  if (claims_ == 0) {
    series_.reset();
    challenged_ = false;
  }
  if (running_ != Ballot::none) {
    if (now >= lease_.overdue_at()) log_outage(now, std::nullopt);
    return;
  }
  const RunBallot run{.pool = view_.config.node_slot(), .proposal = next_proposal(now)};
  if (!run.proposal && now < due_) return;
  const auto proposes = [&](SlotDecision kind) {
    const std::optional<Proposal>& proposal = run.proposal;
    return proposal && proposal->owner == view_.config.own_side() &&
           kind_of({proposal->epoch, proposal->owner}) == kind;
  };
  running_ = proposes(SlotDecision::revocation) ? Ballot::claim : run.proposal ? Ballot::other : Ballot::read;
  challenged_ |= proposes(SlotDecision::challenge);
  began_at_ = now;
  due_ = now + renewal_interval(basis_.duration());
  out_.send(run);
}

// A partner that is heard may get this node's consent for a pool that is not claimed yet.
std::optional<Instant> NodeSlot::expiry_at(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (!committed_ || !machine.in(PoolState::fencing) || !theirs_.armed()) return std::nullopt;
  if (machine.claim().written_at > committed_->began && view_.partner.heard_at() >= committed_->began)
    return std::nullopt;
  return std::max(committed_->at, committed_->series_since + expiry_wait(theirs_.terms().over));
}

std::optional<LeaseExpiry> NodeSlot::expiry(Instant now, PoolIndex pool) const {
  const std::optional<Instant> at = expiry_at(pool);
  if (!at || now < *at) return std::nullopt;
  return LeaseExpiry{committed_->began,
                     msg::expiry_proof(now - committed_->at, *at - committed_->at, theirs_.terms().gated())};
}

void NodeSlot::add_wakeups(Wakeup& wakeup) const {
  if (running_ == Ballot::none) wakeup.at(due_);
  wakeup.if_ahead(claim_at());
}

}  // namespace hapair::agent
