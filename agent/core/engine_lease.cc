// Leases of pools that run here, and what all leases ask of the shell. Why this is safe: agent/core/arbiter/lease.h.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

// How long after a ballot that came to nothing the next one begins, where it does not say so itself.
constexpr Duration kBallotAgain = std::chrono::seconds(1);
// An agent that restarts has so long to come to a lease where its configuration has none any more.
constexpr Duration kLeaseAnyway = std::chrono::seconds(5);

}  // namespace

Duration Engine::lease_time() const { return config_.policy.lease.count() > 0 ? config_.policy.lease : kLeaseAnyway; }

std::chrono::milliseconds Engine::lease_over() const {
  if (config_.policy.lease_arbiter == LeaseArbiter::none || !ground_.watchdog) return {};
  return std::chrono::ceil<std::chrono::milliseconds>(lease_time() + config_.policy.lease_stop + ground_.bound);
}

// The partner waits for as long as it was told, and claims on the disks that it was told: no lease of a later
// configuration is longer, or rests on others.
bool Engine::keeps_promise(PoolIndex index) const {
  const PoolDurable& record = store_.wanted(index);
  return !store_.leased(index) || (lease_over() <= record.lease_over && same_mailbox(record.mailbox, ground_.mailbox));
}

// What a lease may rest on: the watchdog is fed up to a time that this node tells.
bool Engine::grounded() const { return ground_since_.has_value(); }

// By what the partner published last.
bool Engine::one_mailbox() const {
  return config_.policy.lease_arbiter != LeaseArbiter::none && partner_.view() &&
         same_mailbox(ground_.mailbox, partner_.view()->mailbox);
}

// And the partner is there to be armed.
bool Engine::partner_may_arm() const { return partner_.healthy() && one_mailbox(); }

// Young enough to be built on: half of it is left.
bool Engine::lease_good(Instant now, PoolIndex index) const {
  return grounded() && now < extras_[index].lease.until - lease_time() / 2;
}

// ---- events ------------------------------------------------------------------------------------------------------

void Engine::on(Instant now, const LeaseGround& event) {
  // What was refused because nothing was known of it yet is looked at again.
  if (ground_.mailbox != event.mailbox && !config_.policy.fences) {
    for (PoolMachine& pool : pools_) pool.allow_takeover_unless_disk_failed();
  }
  ground_ = event;
  if (!told_feed_ && !standing_) standing_ = event.fed_until;
  const bool good = event.watchdog && event.fed_until && *event.fed_until > now;
  if (!good) {
    ground_since_.reset();
  } else if (!ground_since_) {
    ground_since_ = now;
    for (PoolMachine& pool : pools_) extra(pool).lease.look_at = now;
    quorum_look_at_ = now;
  }
}

void Engine::on(Instant now, const OwnershipSeen& event) {
  if (event.pool >= pools_.size()) return;
  Lease& lease = extras_[event.pool].lease;
  if (!lease.mine || event.look.began <= lease.looked) return;
  lease.looked = event.look.began;
  lease.shows = event.look.shows;
  if (renews_lease(event.look.shows)) renew_lease(now, event.pool, event.look.began);
  if (lease.trouble_told && now - lease.looked < lease_time() / 2) {
    lease.trouble_told = false;
    lease.offer_from = std::max(lease.offer_from, now);
    record(now, Severity::notice, "mailbox-answers", event.pool, 0,
           fmt::format("{}: a majority of the mailbox disks is available again", plan(event.pool).name.view()));
  }
}

// By a look that was begun then, and shows nothing against it.
void Engine::renew_lease(Instant now, PoolIndex index, Instant began) {
  Lease& lease = extras_[index].lease;
  if (!ground_since_ || began < *ground_since_ || !keeps_promise(index)) return;
  if (by_quorum() && lapsed(now, index)) return;
  lease.until = std::max(lease.until, began + lease_time());
}

void Engine::on(Instant now, const BallotDone& event) {
  if (event.pool >= pools_.size()) return;
  PoolMachine& pool = pools_[event.pool];
  Lease& lease = extra(pool).lease;
  const auto purpose = std::exchange(lease.ballot, Lease::Ballot::none);
  const BallotOutcome& outcome = event.outcome;
  lease.known = outcome.decided;
  switch (outcome.kind) {
    case BallotOutcome::Kind::known:
      lease.learnt = true;
      break;
    case BallotOutcome::Kind::decided:
      lease.learnt = true;
      if (purpose == Lease::Ballot::claims) take_claim(now, event.pool);
      break;
    case BallotOutcome::Kind::overtaken:
      lease.learnt = true;
      lease.ballot_at = now + kBallotAgain / 10;
      return;
    case BallotOutcome::Kind::lost:
      lease.learnt = false;
      lease.ballot_at = now + std::max(outcome.wait, Duration(1));
      return;
    case BallotOutcome::Kind::no_majority:
    case BallotOutcome::Kind::unfounded:
      lease.learnt = false;
      lease.ballot_at = now + kBallotAgain;
      tell_mailbox_trouble(now, event.pool, text_of(outcome.kind));
      return;
  }
  // Who only wants to see what its partner has decided looks again in a while.
  lease.ballot_at = pool.state() == PoolState::elsewhere ? now + kBallotAgain : now;
  take_own(now, event.pool);
}

// This node's ownership is decided, or was in an earlier life of its agent.
void Engine::take_own(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  Lease& lease = extra(pool).lease;
  const ccm::OwnershipDecision& known = *lease.known;
  const bool runs = pool.state() == PoolState::serving || (pool.state() == PoolState::probing && store_.leased(index));
  if (!runs || lease.mine || known.value.owner != config_.own_side() || known.value.epoch < store_.wanted(index).epoch)
    return;
  lease.mine = known;
  lease.looked = now;
  lease.look_at = now;
  lease.trouble_told = false;
}

void Engine::tell_mailbox_trouble(Instant now, PoolIndex index, std::string_view what) {
  PoolMachine& pool = pools_[index];
  if (std::exchange(extra(pool).lease.trouble_told, true)) return;
  const bool claims = pool.state() == PoolState::fencing;
  record(now, Severity::error, "mailbox-lost", index, claims ? pool.decision() : 0,
         fmt::format("{}: too few mailbox disks are available ({}): {}. Run hapair mailbox check, and repair the disks "
                     "or their paths",
                     plan(index).name.view(), what,
                     claims ? "the claim cannot be committed; retrying"
                            : "leases are unavailable, so a takeover after a node failure needs fencing, a reboot or "
                              "manual confirmation"));
}

// ---- the owner ---------------------------------------------------------------------------------------------------

// True where the pool's state changed.
bool Engine::settle_lease(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  Lease& lease = extra(pool).lease;
  follow_arms(index);
  if (by_quorum() && pools_[index].may_run() && lease.looked == Instant()) {
    lease.looked = now;
    lease.trouble_told = false;
  }
  // Of one that nobody waits for, what is on the disks is decided anew where it is another's by now, or gone.
  if (lease.mine && !store_.leased(index) &&
      (lease.mine->value.epoch < store_.wanted(index).epoch || !renews_lease(lease.shows))) {
    lease.mine.reset();
    lease.learnt = false;
    lease.shows = ClaimSight::none;
  }
  if (!pools_[index].may_run()) {
    set_offered(now, index, false, "");
    forget_lease(index);
  }
  free_from_lease(index);
  if (looks_count(index) && now - lease.looked >= lease_time() / 2 && now >= partner_.silence().recovered_at()) {
    if (by_quorum()) {
      tell_quorum_trouble(now, index, no_quorum_text(now));
    } else {
      tell_mailbox_trouble(now, index, "no read completed");
    }
  }
  offer_lease(now, index);
  tell_absence(now, index);
  if (pools_[index].awaits_lease() && (!store_.leased(index) || now < lease.until)) {
    follow(now, index, pool.probe(now));
    return true;
  }
  const auto over = lease_over_at(index);
  const bool claimed = store_.leased(index) && taken_by_partner(index);
  // One that shuts down waits for no lease.
  const bool leaves = lifecycle_.shutting_down() && inhibitions_.hands_over() && pools_[index].awaits_lease();
  if (!claimed && !leaves && (!over || now < *over)) return false;
  if (pool.state() == PoolState::probing && !pools_[index].awaits_lease()) return false;
  const std::uint64_t decision = out_.next_decision();
  const std::string why = why_no_lease(now, index);
  lease.taken = claimed;
  if (!fire(now, index, PoolEvent::lease_lost, decision)) return false;
  out_.use_decision(decision);
  record(
      now, Severity::error, "lease-lost", index, decision,
      fmt::format(
          "{}: {}. Stopping the pool; the watchdog resets this node if that takes more than {:.0f} ms. {}",
          plan(index).name.view(),
          claimed ? fmt::format("{}{}", config_.partner.view(),
                                ownership_.partner_took(index) ? " has taken it over" : " has committed a claim for it")
                  : fmt::format("its lease expired ({}), and {} may be waiting to take it over", why,
                                config_.partner.view()),
          ms_of(config_.policy.lease_stop),
          claimed       ? "Run hapair why on that node"
          : by_quorum() ? fmt::format("Repair the cause (hapair status, corosync-quorumtool -s). The pool restarts "
                                      "when the partner agrees. If {0} is powered off, run: hapair confirm-down {0}",
                                      config_.partner.view())
                        : std::string("Repair the cause (hapair status, hapair mailbox check). The pool restarts "
                                      "when the lease is renewed or the partner agrees")));
  return true;
}

// Nothing of the pool runs here.
void Engine::forget_lease(PoolIndex index) {
  Lease& lease = extras_[index].lease;
  lease.mine.reset();
  lease.looked = Instant();
  lease.shows = ClaimSight::none;
  lease.past_unknown = lease.taken = false;
  lease.prepared_until.reset();
  const PoolDurable& record = store_.wanted(index);
  if (!record.leased || record.owner == config_.self) return;
  store_.edit(index).leased = false;
}

std::string Engine::why_no_lease(Instant now, PoolIndex index) const {
  const Lease& lease = extras_[index].lease;
  if (!ground_.watchdog) return "the local ccmd or its watchdog is unavailable";
  if (!grounded()) return "the watchdog is not being fed as hapaird requested";
  if (by_quorum() && !ground_.problem.empty()) return ground_.problem;
  if (!keeps_promise(index) && by_quorum()) {
    return "the lease duration or Corosync's votes differ from what was agreed with the partner";
  }
  if (!keeps_promise(index)) {
    return "the lease duration or the mailbox disks differ from what was agreed with the partner";
  }
  if (by_quorum()) return no_quorum_text(now);
  if (lease.shows == ClaimSight::forgotten) return "the mailbox disks were reinitialized";
  if (!renews_lease(lease.shows)) return fmt::format("{} has claimed it on the mailbox disks", config_.partner.view());
  if (now - lease.looked >= lease_time() / 2) return "too few mailbox disks are available";
  return "no read of the mailbox disks has renewed it";
}

// When a pool that is served without a lease, beside a partner that is well, should long have had one.
std::optional<Instant> Engine::absence_at(PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const bool told = extra(pool).lease.offered || extra(pool).lease.absence_told || extra(pool).lease.trouble_told;
  if (config_.policy.lease_arbiter == LeaseArbiter::none || told || pool.state() != PoolState::serving ||
      !partner_.healthy()) {
    return std::nullopt;
  }
  return std::max({pool.since(), partner_.assessment().since, contact_.changed_at(), extra(pool).lease.offer_from}) +
         2 * lease_time();
}

void Engine::tell_absence(Instant now, PoolIndex index) {
  Lease& lease = extras_[index].lease;
  if (lease.offered) lease.absence_told = false;
  const auto at = absence_at(index);
  if (!at || now < *at) return;
  lease.absence_told = true;
  const std::string_view partner = config_.partner.view();
  const std::string why =
      !looks_count(index) ? std::string("its ownership is not committed to the mailbox disks")
      : !ground_.watchdog ? why_no_lease(now, index)
      : !partner_.view()  ? fmt::format("no status has been received from {}", partner)
      : by_quorum()       ? why_no_quorum_lease(now, index)
      : partner_.view()->mailbox == 0
          ? fmt::format("{} does not use the mailbox disks; check its arbiter and disks", partner)
      : other_mailbox(ground_.mailbox, partner_.view()->mailbox)
          ? fmt::format("{} uses different mailbox disks, or lists them in a different order", partner)
      : !one_mailbox() ? std::string("the nodes have not compared their mailbox disks yet")
                       : why_no_lease(now, index);
  record(now, Severity::warning, "no-lease", index, 0,
         fmt::format("{} is served without a lease: {}. If this node fails, {} can take over only after fencing, a "
                     "reboot or manual confirmation. Run hapair check and {} on both nodes",
                     plan(index).name.view(), why, partner,
                     by_quorum() ? "corosync-quorumtool -s" : "hapair mailbox check"));
}

// By what the mailbox disks say, or the partner itself.
bool Engine::taken_by_partner(PoolIndex index) const {
  const Lease& lease = extras_[index].lease;
  const Epoch mine = store_.wanted(index).epoch;
  // A disk that fails for good shows nothing any more: then the partner's word is all there is.
  const bool decided = lease.mine ? lease.shows == ClaimSight::decided
                                  : lease.learnt && lease.known &&
                                        lease.known->value.owner == ccm::other(config_.own_side()) &&
                                        lease.known->value.epoch > mine;
  return decided || ownership_.partner_took(index);
}

// When the lease of what runs here is over; of one that this life of the agent never had, since its start.
std::optional<Instant> Engine::lease_over_at(PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const bool runs = pool.state() == PoolState::serving || pool.state() == PoolState::starting ||
                    (pool.awaits_lease() && pools_[index].anything_runs());
  if (!runs || !store_.leased(index)) return std::nullopt;
  if (extra(pool).lease.until != Instant()) return extra(pool).lease.until;
  const Instant since_start = lifecycle_.started_at() + lease_time();
  // In time for a stop before the watchdog's.
  return standing_ ? std::min(since_start, *standing_ - config_.policy.lease_stop) : since_start;
}

// By the partner's word, or because its kernel's life is proved to be over.
void Engine::free_from_lease(PoolIndex index) {
  Lease& lease = extras_[index].lease;
  if (!store_.wanted(index).leased || !lease.freeing) return;
  const PartnerPool* partner = partner_.pool(index);
  // Nor has it the pool by now, or is about to; one that has not looked yet what runs there cannot say so.
  const bool word = partner != nullptr && !partner->armed && holds_nothing(*partner) &&
                    partner_.view()->saw_life == config_.life && partner_.view()->saw_serial >= lease.unoffered_serial;
  if (!word && !partner_.proven_down()) return;
  // What was promised stays until the next bond: before this is on disk it still counts.
  store_.edit(index).leased = false;
}

void Engine::offer_lease(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  Lease& lease = extra(pool).lease;
  const bool stays = !lifecycle_.shutting_down() || (inhibitions_.hands_over() && pool.state() != PoolState::failed);
  if (lease.offered) {
    // After a pause of this node the lease is old, but its renewal has had no chance yet.
    const bool renewing = grounded() && now < std::min(partner_.silence().recovered_at(), lease.until);
    const std::string why = !stays ? std::string("hapaird is stopping and leaves the pool running")
                            : partner_.view() && other_mailbox(ground_.mailbox, partner_.view()->mailbox)
                                ? fmt::format("the two nodes do not {}", by_quorum() ? "see the same Corosync cluster"
                                                                                     : "use the same mailbox disks")
                            : !lease_good(now, index) && !renewing ? why_no_lease(now, index)
                                                                   : std::string();
    if (!why.empty()) set_offered(now, index, false, why);
    return;
  }
  const bool fit = pool.state() == PoolState::serving && looks_count(index) && stays && partner_may_arm() &&
                   now >= lease.offer_from && now - lease.looked < lease_time();
  if (!fit || !ground_.watchdog) {
    if (!pools_[index].awaits_lease()) lease.prepared_until.reset();
    ask_for_freedom(index);
    return;
  }
  if (!lease.prepared_until) lease.look_at = quorum_look_at_ = now;
  if (!lease_good(now, index) || !renews_lease(lease.shows) || !keeps_promise(index)) return;
  lease.freeing = false;
  if (!store_.leased(index)) {
    PoolDurable& record = store_.edit(index);
    record.leased = true;
    record.lease_over = lease_over();
    record.mailbox = ground_.mailbox;
  } else if (store_.durable(index).leased && store_.wanted(index).leased) {
    // What is told is what is promised on disk.
    const PoolDurable& record = store_.wanted(index);
    if (record.lease_over != lease_over() || record.mailbox != ground_.mailbox) {
      store_.edit(index).lease_over = lease_over();
      store_.edit(index).mailbox = ground_.mailbox;
    }
    const PoolDurable& told = store_.durable(index);
    if (told.lease_over == lease_over() && told.mailbox == ground_.mailbox) set_offered(now, index, true, "");
  }
}

void Engine::set_offered(Instant now, PoolIndex index, bool offered, const std::string& why) {
  Lease& lease = extras_[index].lease;
  if (lease.offered == offered) return;
  lease.offered = offered;
  if (offered) {
    record(
        now, Severity::info, "lease", index, 0,
        fmt::format("{}: running under a lease; if this node becomes unreachable, {} may take over {:.0f} ms after {}",
                    plan(index).name.view(), config_.partner.view(),
                    by_quorum() ? ms_of(vigil_wait(quorum_look_ ? quorum_look_->slack : Duration{}, lease_over()))
                                : ms_of(expiry_wait(lease_over())),
                    by_quorum() ? "it gains quorum without this node" : "it commits its claim"));
    return;
  }
  ask_for_freedom(index);
  if (why.empty()) return;
  // A disk that answers now and then gives no lease for long.
  lease.offer_from = now + 2 * lease_time();
  record(
      now, Severity::warning, "lease-given-up", index, 0,
      fmt::format("{}: {}; asking {} to cancel the lease. If it does not answer, the pool stops when the lease expires",
                  plan(index).name.view(), why, config_.partner.view()));
}

void Engine::ask_for_freedom(PoolIndex index) {
  Lease& lease = extras_[index].lease;
  if (std::exchange(lease.freeing, true)) return;
  lease.unoffered_serial = publisher_.next_serial();  // the publication at the end of this step says so
}

// ---- what is asked of the shell ----------------------------------------------------------------------------------

// Which ballot the pool needs now.
Engine::Lease::Ballot Engine::ballot_wanted(PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const Lease& lease = extra(pool).lease;
  using Ballot = Lease::Ballot;
  if (!by_mailbox()) return Ballot::none;
  if (pool.state() == PoolState::serving || (pool.state() == PoolState::probing && store_.leased(index))) {
    if (lease.mine) return Ballot::none;
    if (!lease.learnt || !lease.known) return Ballot::learns;
    // Bound, it proposes nothing: what is not there any more, or another's by now, is what its looks would have shown.
    return store_.leased(index) || pool.state() != PoolState::serving ? Ballot::none : Ballot::decides;
  }
  // A claim that is only kept until a fence has answered is withdrawn then, and a decision could not be.
  if (pool.state() == PoolState::fencing && expiry_possible(index) && claim_carried(lifecycle_.last_step(), index)) {
    if (lease.claim_decided) return Ballot::none;
    return lease.learnt && lease.known ? Ballot::claims : Ballot::learns;
  }
  return may_arm(index) ? Ballot::learns : Ballot::none;
}

// A claim that is decided stands, also against an owner that was silent for a moment and then stops its pool. So it is
// withheld until the silence timeout has passed: a false failover costs more than a late one.
Instant Engine::ballot_at(PoolIndex index, Lease::Ballot wanted) const {
  const PoolMachine& pool = pools_[index];
  if (wanted != Lease::Ballot::claims) return extra(pool).lease.ballot_at;
  const Instant rested = std::max(extra(pool).lease.ballot_at, pool.claim().written_at + kClaimRests);
  return pool.claim().cause == ClaimCause::force ? rested : std::max(rested, partner_.silence_over_at());
}

void Engine::ask_disks(Instant now, PoolIndex index) {
  Lease& lease = extras_[index].lease;
  const Lease::Ballot wanted = lease.ballot == Lease::Ballot::none ? ballot_wanted(index) : Lease::Ballot::none;
  if (wanted != Lease::Ballot::none && now >= ballot_at(index, wanted)) {
    RunBallot run{.pool = index, .proposal = {}};
    if (wanted != Lease::Ballot::learns) {
      const bool claims = wanted == Lease::Ballot::claims;
      run.proposal = Proposal{.epoch = claims ? store_.durable(index).claim : store_.wanted(index).epoch,
                              .owner = config_.own_side(),
                              .rests_on = lease.known->instance};
    }
    lease.ballot = wanted;
    // The next one, where this one leads to nothing.
    lease.ballot_at = now + kBallotAgain;
    lease.learnt = false;
    out_.send(run);
  }
  if (!lease.mine || !pools_[index].may_run() || now < lease.look_at) return;
  lease.look_at = now + renewal_interval(lease_time());
  prepare_lease(now, index);
  out_.send(LookAtDisks{index});
}

// The look that is about to begin may be the first of a lease: the watchdog is to be fed to its end before.
void Engine::prepare_lease(Instant now, PoolIndex index) {
  Lease& lease = extras_[index].lease;
  const bool serves = pools_[index].state() == PoolState::serving && partner_may_arm() && now >= lease.offer_from &&
                      now - lease.looked < lease_time();
  // By quorum a pool that awaits one has it already, or the partner's word starts it.
  const bool prepares = ground_.watchdog && (serves || (pools_[index].awaits_lease() && !by_quorum()));
  if (prepares) lease.prepared_until = now + lease_time() + config_.policy.lease_stop;
}

// The watchdog is fed up to the time at which everything that runs under a lease must have stopped. What an earlier
// life of this agent said stands for what it had, until this one has a lease for it or knows that nobody waits for one.
void Engine::feed() {
  std::optional<Instant> least;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const Lease& lease = extras_[i].lease;
    if (!pools_[i].may_run()) continue;
    const bool only_awaited = pools_[i].awaits_lease() && !pools_[i].anything_runs();
    std::optional<Instant> until;
    if (only_awaited || (!store_.leased(i) && !lease.past_unknown)) {
      until = lease.prepared_until;
    } else if (store_.leased(i) && lease.until != Instant()) {
      until = lease.until + config_.policy.lease_stop;
    } else {
      until = standing_;
    }
    if (until) least = std::min(least.value_or(*until), *until);
  }
  if (!told_feed_ && !least && !ground_.fed_until) return;
  if (told_feed_ && told_feed_->until == least) return;
  told_feed_ = FeedUntil{least};
  out_.send(*told_feed_);
}

std::optional<Instant> Engine::lease_due(PoolIndex index) const {
  std::optional<Instant> due;
  const auto consider = [&](std::optional<Instant> at) {
    if (at && *at > lifecycle_.last_step() && (!due || *at < *due)) due = at;
  };
  const PoolMachine& pool = pools_[index];
  const Lease& lease = extra(pool).lease;
  const Lease::Ballot wanted = lease.ballot == Lease::Ballot::none ? ballot_wanted(index) : Lease::Ballot::none;
  if (wanted != Lease::Ballot::none) consider(ballot_at(index, wanted));
  if (lease.mine && pools_[index].may_run()) consider(lease.look_at);
  if (by_quorum()) consider(quorum_look_at_);
  if (looks_count(index) && pools_[index].may_run() && !lease.trouble_told) consider(lease.looked + lease_time() / 2);
  if (lease.offered) consider(lease.until - lease_time() / 2);
  if (looks_count(index) && !lease.offered) consider(lease.offer_from);
  consider(no_vigil_at(index));
  consider(absence_at(index));
  consider(lease_over_at(index));
  consider(expiry_at(index));
  return due;
}

// One that leaves pools running first gets free of their leases, or the watchdog would end what it leaves.
bool Engine::leaves_bound(Instant now) const {
  if (now >= lifecycle_.shutdown_at() + kLeaveBound || !partner_.responds()) return false;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (store_.leased(i) && pools_[i].may_run() &&
        (!inhibitions_.hands_over() || pools_[i].state() == PoolState::failed))
      return true;
  }
  return false;
}

void Engine::tell_left_bound(Instant now) {
  if (!lifecycle_.shutting_down() || told_left_bound_ || leaves_bound(now) || !told_feed_ || !told_feed_->until) return;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (!store_.leased(i) || !pools_[i].may_run() ||
        (inhibitions_.hands_over() && pools_[i].state() != PoolState::failed))
      continue;
    told_left_bound_ = true;
    record(now, Severity::error, "left-under-lease", i, 0,
           fmt::format("{}: hapaird is stopping while the pool runs under a lease that {} has not cancelled. Start "
                       "hapaird within {:.0f} ms, or the watchdog resets this node",
                       plan(i).name.view(), config_.partner.view(), ms_of(*told_feed_->until - now)));
    return;
  }
}

}  // namespace hapair::agent
