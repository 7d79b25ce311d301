#include "agent/core/lease/quorum_source.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/messages/proof_text.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

// A check costs three Corosync messages. Checks are frequent enough for a lease to survive a ring change.
constexpr int kChecksPerLease = 4;
constexpr Duration kLongestInterval = std::chrono::seconds(1);

Duration wait_for(Duration slack, const LeaseTerms& terms) { return quorum_wait(slack, terms.over, terms.fed); }

}  // namespace

QuorumSource::QuorumSource(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle,
                           const OwnershipStore& store, const PartnerTracker& partner, const Pools& pools,
                           const LeaseBasis& basis, const PartnerLeases& partner_leases)
    : config_(config),
      out_(out),
      lifecycle_(lifecycle),
      store_(store),
      partner_(partner),
      pools_(pools),
      basis_(basis),
      partner_leases_(partner_leases) {}

void QuorumSource::on_quorum_seen(Instant now, const QuorumSeen& event) {
  const QuorumCheck& check = event.look;
  if (newest_ && check.began <= newest_->began) return;
  const bool regained = !newest_ || !newest_->quorate || newest_->gaps != check.gaps;
  if (check.partner_member) {
    partner_may_fence_until_.reset();
  } else if (regained) {
    partner_may_fence_until_ = now + check.slack + basis_.duration();
  }
  newest_ = check;
  unanswered_ = 0;
  log_standby(now);
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (can_wait(i)) continue_wait(now, i, check);
    Entry& entry = entries_[i];
    if (!check.quorate || !pools_[i].may_run() || check.began <= entry.checked_at) continue;
    entry.checked_at = check.began;
    const bool recovered = checked_within(now, basis_.duration() / 2) && std::exchange(entry.loss_logged, false);
    if (recovered) out_.log(now, i, 0, msg::QuorumBack{check.ring});
  }
}

void QuorumSource::continue_wait(Instant now, PoolIndex pool, const QuorumCheck& check) {
  std::optional<QuorumWait>& wait = entries_[pool].wait;
  const bool alone = check.quorate && !check.partner_member;
  if (wait && alone && check.standing == wait->standing && check.slack <= wait->slack) {
    wait->newest = check.began;
    return;
  }
  if (std::exchange(wait, std::nullopt)) out_.log(now, pool, pools_[pool].decision(), msg::QuorumWaitBroken{check});
  if (!alone) return;
  wait = QuorumWait{
      .since = now, .standing = check.standing, .slack = check.slack, .ring = check.ring, .newest = check.began};
  entries_[pool].loss_logged = false;
  out_.log(now, pool, pools_[pool].decision(),
           msg::QuorumWaitStarted{.ring = check.ring,
                                  .wait = wait_for(check.slack, partner_leases_.terms()),
                                  .late = partner_may_fence_until_ > now,
                                  .fences = config_.policy.fences});
}

void QuorumSource::on_transition(Instant /*now*/, PoolIndex pool, const Transition& row) {
  if (row.to != row.from) entries_[pool].wait.reset();
  if (row.to == PoolState::fencing) entries_[pool].loss_logged = false;
}

void QuorumSource::update(Instant now, PoolIndex pool) {
  Entry& entry = entries_[pool];
  if (!pools_[pool].may_run()) {
    entry.checked_at = Instant();
    return;
  }
  if (entry.checked_at == Instant()) {
    entry.checked_at = now;
    entry.loss_logged = false;
  }
  if (now - entry.checked_at >= basis_.duration() / 2 && now >= partner_.silence().caught_up_at()) log_loss(now, pool);
}

void QuorumSource::poll_node(Instant now) {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (const auto at = wait_overdue_at(i); at && now >= *at) log_blocked_wait(now, i);
  }
  if (now < check_at_) return;
  check_at_ = now + interval();
  // Schedule a check for the end of each wait, because the permit requires one.
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (const auto at = expiry_at(i); at && *at > now) check_at_ = std::min(check_at_, *at);
  }
  ++unanswered_;
  out_.send(CheckQuorum{});
}

void QuorumSource::add_wakeups(Wakeup& wakeup, PoolIndex pool) const {
  wakeup.if_ahead(check_at_);
  if (pools_[pool].may_run() && !entries_[pool].loss_logged)
    wakeup.if_ahead(std::max(entries_[pool].checked_at + basis_.duration() / 2, partner_.silence().caught_up_at()));
  wakeup.if_ahead(wait_overdue_at(pool));
  wakeup.if_ahead(expiry_at(pool));
}

Duration QuorumSource::interval() const { return std::min(basis_.duration() / kChecksPerLease, kLongestInterval); }

void QuorumSource::log_loss(Instant now, PoolIndex pool) {
  if (std::exchange(entries_[pool].loss_logged, true)) return;
  const bool claiming = pools_[pool].in(PoolState::fencing);
  const msg::LeaseProblem cause = renewal_problem(now);
  const msg::QuorumEffect effect = blocks_claim(now, pool)                     ? msg::QuorumEffect::no_fence
                                   : claiming                                  ? msg::QuorumEffect::no_wait
                                   : cause.cause == msg::LeaseCause::no_quorum ? msg::QuorumEffect::outvoted
                                                                               : msg::QuorumEffect::no_leases;
  out_.log(now, pool, claiming ? pools_[pool].decision() : 0, msg::QuorumLost{cause, effect});
}

void QuorumSource::log_blocked_wait(Instant now, PoolIndex pool) {
  if (!checked_within(now, basis_.duration()) || !newest_->partner_member) return log_loss(now, pool);
  entries_[pool].loss_logged = true;
  out_.log(now, pool, pools_[pool].decision(),
           msg::PartnerInRing{partner_.verdict(), newest_->ring, blocks_claim(now, pool)});
}

// Logs quorum changes on a node that runs no pool. Other nodes log them for each pool.
void QuorumSource::log_standby(Instant now) {
  bool could_take_over = false;
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (pools_[i].may_run()) {
      standby_loss_logged_ = false;
      return;
    }
    could_take_over |= pools_[i].in(PoolState::elsewhere) && (config_.policy.fences || partner_leases_.armed());
  }
  if (newest_->quorate) {
    if (std::exchange(standby_loss_logged_, false)) out_.log(now, 0, msg::QuorumBack{newest_->ring});
  } else if (could_take_over && !std::exchange(standby_loss_logged_, true)) {
    out_.log(now, 0, msg::StandbyQuorumLost{renewal_problem(now)});
  }
}

msg::LeaseProblem QuorumSource::renewal_problem(Instant now) const {
  if (!basis_.problem().empty()) return {msg::LeaseCause::unusable_quorum, basis_.problem()};
  if (!checked_within(now, basis_.duration() / 2)) return {msg::LeaseCause::corosync_silent};
  if (!newest_->quorate) return {msg::LeaseCause::no_quorum, newest_->ring};
  return {msg::LeaseCause::not_renewed};
}

std::optional<msg::LeaseProblem> QuorumSource::agreement_problem() const {
  const std::uint64_t theirs = partner_.view()->mailbox;
  if (!basis_.problem().empty()) return msg::LeaseProblem{msg::LeaseCause::unusable_quorum, basis_.problem()};
  if (basis_.digest() == 0) return msg::LeaseProblem{msg::LeaseCause::configuration_unread};
  if (theirs == 0) return msg::LeaseProblem{msg::LeaseCause::partner_without_leases};
  if (other_mailbox(basis_.digest(), theirs)) return msg::LeaseProblem{msg::LeaseCause::different_arbiter};
  return std::nullopt;
}

Duration QuorumSource::takeover_wait() const { return wait_for(newest_ ? newest_->slack : Duration{}, basis_.terms()); }

bool QuorumSource::can_wait(PoolIndex pool) const {
  return pools_[pool].in(PoolState::fencing) && store_.durable(pool).claim.value() != 0 && partner_leases_.armed();
}

std::optional<Instant> QuorumSource::wait_overdue_at(PoolIndex pool) const {
  if (entries_[pool].wait || entries_[pool].loss_logged || !needs_quorum(lifecycle_.last_step(), pool))
    return std::nullopt;
  return pools_[pool].claim().written_at + basis_.duration();
}

std::optional<Instant> QuorumSource::expiry_at(PoolIndex pool) const {
  const auto& wait = entries_[pool].wait;
  if (!wait || !can_wait(pool)) return std::nullopt;
  return wait->since + wait_for(wait->slack, partner_leases_.terms());
}

std::optional<LeaseExpiry> QuorumSource::expiry(Instant now, PoolIndex pool) const {
  const std::optional<Instant> at = expiry_at(pool);
  if (!at || now < *at || entries_[pool].wait->newest < *at) return std::nullopt;
  const QuorumWait& wait = *entries_[pool].wait;
  return LeaseExpiry{wait.since, msg::quorum_proof(wait, *at - wait.since)};
}

bool QuorumSource::partner_is_member() const {
  return checked_within(lifecycle_.last_step(), basis_.duration()) && newest_->quorate && newest_->partner_member;
}

// Corosync counts as failed after a lease time without answers, which is longer than a ring change takes. Count
// unanswered checks rather than elapsed time, because a stalled hapaird sends none.
bool QuorumSource::breaks_ties() const {
  return basis_.problem().empty() && (unanswered_ - 1) * interval() <= basis_.duration();
}

// Withholds an automatic fence while Corosync lists the partner (only hapair's links may be cut), while this node lacks
// quorum (it may be the isolated one), or while a recent check is missing. Nothing is withheld once Corosync counts as
// failed or cannot grant leases.
bool QuorumSource::withholds_fence(Instant now) const {
  if (!config_.policy.fences || partner_.verdict() != heartbeat::Verdict::unreachable || !breaks_ties()) return false;
  return !checked_within(now, basis_.duration()) || !newest_->quorate || newest_->partner_member;
}

// Only for the event log.
bool QuorumSource::blocks_claim(Instant now, PoolIndex pool) const {
  return pools_[pool].in(PoolState::fencing) && pools_[pool].claim().automatic() && withholds_fence(now);
}

}  // namespace hapair::agent
