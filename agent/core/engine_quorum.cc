// Leases on Corosync's quorum: looks at it, this node's renewals by them, and the vigil over a partner that is gone.
// Why this is safe: agent/core/arbiter/quorum_lease.h.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/engine.h"

namespace hapair::agent {
namespace {

// A look is three messages over the ring, so they may come often, and a lease outlasts a ring that is formed anew.
constexpr int kLooksALease = 4;
constexpr Duration kLookAtLeast = std::chrono::seconds(1);
// Where nothing rests on them yet: so that a quorum that is lost is told before it is needed.
constexpr Duration kIdleLook = std::chrono::seconds(5);

}  // namespace

void Engine::on(Instant now, const QuorumSeen& event) {
  const QuorumLook& look = event.look;
  if (!by_quorum() || (quorum_look_ && look.began <= quorum_look_->began)) return;
  quorum_look_ = look;
  quorum_unanswered_ = 0;
  tell_standby_quorum(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (keeps_vigil(i)) keep_vigil(now, i, look);
    Lease& lease = extras_[i].lease;
    if (!look.quorate || !pools_[i].may_run() || look.began <= lease.looked) continue;
    lease.looked = look.began;
    renew_lease(now, i, look.began);
    if (!lease.trouble_told || now - lease.looked >= lease_time() / 2) continue;
    lease.trouble_told = false;
    lease.offer_from = std::max(lease.offer_from, now);
    record(now, Severity::notice, "quorum-back", i, 0,
           fmt::format("{}: this node has quorum again (Corosync ring {})", plan(i).name.view(), look.ring));
  }
}

// ---- the owner ---------------------------------------------------------------------------------------------------

// What looks show is of this pool, as it stands here.
bool Engine::looks_count(PoolIndex index) const {
  return by_quorum() ? pools_[index].may_run() : extras_[index].lease.mine.has_value();
}

// The partner may count its last lease as over, and nothing would show a later one that it has taken the pool since.
bool Engine::lapsed(Instant now, PoolIndex index) const {
  if (!store_.leased(index)) return false;
  const Lease& lease = extras_[index].lease;
  if (lease.until != Instant()) return now >= lease.until;
  // Of an earlier life of this agent. What the watchdog is fed to is the least of all leases of what ran then: of a
  // pool that was stopped because its own was over it says nothing.
  const bool found = pools_[index].state() != PoolState::probing || pools_[index].awaits_lease();
  if (!found || !pools_[index].anything_runs()) return true;
  return !standing_ || now >= *standing_ - config_.policy.lease_stop;
}

// Why no look renews a lease, or keeps a vigil.
std::string Engine::no_quorum_text(Instant now) const {
  if (!ground_.problem.empty()) return ground_.problem;
  if (!quorum_look_ || now - quorum_look_->began >= lease_time() / 2) {
    return "Corosync does not answer: it is stopped, hung or forming a new ring";
  }
  if (!quorum_look_->quorate) {
    return fmt::format("this node has no quorum (Corosync ring {})", quorum_look_->ring);
  }
  return "no quorum check has renewed it";
}

std::string Engine::why_no_quorum_lease(Instant now, PoolIndex index) const {
  const std::string_view partner = config_.partner.view();
  if (!ground_.problem.empty()) return ground_.problem;
  if (ground_.mailbox == 0) return "the local Corosync configuration has not been read yet";
  if (partner_.view()->mailbox == 0) {
    return fmt::format("{} does not use Corosync leases; check its arbiter and run hapair status there", partner);
  }
  if (other_mailbox(ground_.mailbox, partner_.view()->mailbox)) {
    return fmt::format(
        "{} sees a different Corosync cluster, or different nodes, votes or timeouts; make corosync.conf match on both "
        "nodes, then run corosync-cfgtool -R",
        partner);
  }
  return why_no_lease(now, index);
}

void Engine::tell_quorum_trouble(Instant now, PoolIndex index, const std::string& why) {
  PoolMachine& pool = pools_[index];
  if (std::exchange(extra(pool).lease.trouble_told, true)) return;
  const bool claims = pool.state() == PoolState::fencing;
  const bool outvoted =
      ground_.problem.empty() && quorum_look_ && !quorum_look_->quorate && now - quorum_look_->began < lease_time() / 2;
  const std::string what =
      quorum_withholds(now, index) ? fmt::format(
                                         "cannot fence the owner or wait for its lease; retrying. If you know that it "
                                         "is down, run here: hapair takeover {} (this fences it)",
                                         plan(index).name.view())
      : claims ? "cannot wait for the owner's lease; retrying"
      : outvoted
          ? "leases and fencing of a silent node are unavailable, so a takeover after a node failure needs a reboot or "
            "an operator"
          : "leases are unavailable, so a takeover after a node failure needs fencing, a reboot or manual confirmation";
  record(now, Severity::error, "quorum-lost", index, claims ? pool.decision() : 0,
         fmt::format("{}: {}: {}. Run corosync-quorumtool -s, and repair Corosync or its links to the other nodes and "
                     "the quorum device",
                     plan(index).name.view(), why, what));
}

// Of a node on which nothing runs that would be told of it.
void Engine::tell_standby_quorum(Instant now) {
  bool armed = false;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].may_run()) {
      standby_told_ = false;  // it is told of what runs
      return;
    }
    armed = armed || (pools_[i].state() == PoolState::elsewhere && (config_.policy.fences || expiry_possible(i)));
  }
  if (quorum_look_->quorate) {
    if (!std::exchange(standby_told_, false)) return;
    record(now, Severity::notice, "quorum-back", std::nullopt, 0,
           fmt::format("this node has quorum again (Corosync ring {})", quorum_look_->ring));
  } else if (armed && !std::exchange(standby_told_, true)) {
    record(now, Severity::error, "quorum-lost", std::nullopt, 0,
           fmt::format("{}: if {} fails now, this node cannot take over automatically. Run corosync-quorumtool -s, and "
                       "repair the links to the other nodes and the quorum device",
                       no_quorum_text(now), config_.partner.view()));
  }
}

// ---- the claimant ------------------------------------------------------------------------------------------------

// By this node's newest look: its ring is the one that the owner's looks speak of.
bool Engine::partner_in_ring() const {
  return quorum_look_ && quorum_look_->quorate && quorum_look_->partner_member &&
         lifecycle_.last_step() - quorum_look_->began < lease_time();
}

// A partner that is only silent is not fenced by this node's own decision while Corosync has it, for then hapair's own
// links may be cut, nor without quorum, for then this node may be the one that is cut off. Slower than a fence at once:
// a true verdict comes before speed. Where Corosync does not answer here, or grants no leases, there is no arbiter to
// wait for; that nothing is known of it yet, as in an agent that has just started, is neither.
bool Engine::quorum_withholds(Instant now, PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const bool own_judgement = pool.claim().cause == ClaimCause::verdict || pool.claim().cause == ClaimCause::request;
  if (!by_quorum() || !ground_.problem.empty() || !config_.policy.fences || pool.state() != PoolState::fencing ||
      !own_judgement || partner_.verdict() != heartbeat::Verdict::unreachable) {
    return false;
  }
  if (!corosync_answers()) return false;
  const bool fresh = quorum_look_ && now - quorum_look_->began < lease_time();
  return !fresh || !quorum_look_->quorate || quorum_look_->partner_member;
}

// A ring that is formed anew takes less than a lease: between the first look that was not answered and the newest. By
// looks that were asked for, not by time: an agent that stood still has not asked.
bool Engine::corosync_answers() const { return (quorum_unanswered_ - 1) * look_pace() <= lease_time(); }

Duration Engine::look_pace() const { return std::min(lease_time() / kLooksALease, kLookAtLeast); }

bool Engine::waits_for_quorum(Instant now, PoolIndex index) const {
  return keeps_vigil(index) || quorum_withholds(now, index);
}

bool Engine::keeps_vigil(PoolIndex index) const {
  return by_quorum() && pools_[index].state() == PoolState::fencing && store_.durable(index).claim.value() != 0 &&
         expiry_possible(index);
}

void Engine::keep_vigil(Instant now, PoolIndex index, const QuorumLook& look) {
  PoolMachine& pool = pools_[index];
  std::optional<QuorumVigil>& vigil = extra(pool).lease.vigil;
  const std::string_view partner = config_.partner.view();
  const bool alone = look.quorate && !look.partner_member;
  if (vigil && alone && look.standing == vigil->standing && look.slack <= vigil->slack) {
    vigil->newest = look.began;
    return;
  }
  if (vigil) {
    vigil.reset();
    record(now, Severity::notice, "vigil-broken", index, pool.decision(),
           fmt::format("{}: restarting the wait for {}'s lease to expire: {}", plan(index).name.view(), partner,
                       !look.quorate         ? std::string("this node has no quorum")
                       : look.partner_member ? fmt::format("{} is a member of Corosync ring {}", partner, look.ring)
                                             : std::string("this node changed rings or lost quorum in the meantime")));
  }
  if (!alone) return;  // as long as Corosync has not missed the partner too
  vigil = QuorumVigil{
      .since = now, .standing = look.standing, .slack = look.slack, .ring = look.ring, .newest = look.began};
  extra(pool).lease.trouble_told = false;
  const Duration wait = vigil_wait(look.slack, store_.durable(index).lease_over);
  record(
      now, Severity::notice, "vigil", index, pool.decision(),
      fmt::format(
          "{}: this node has quorum without {} (Corosync ring {}); if that lasts, its lease expires within {:.0f} ms",
          plan(index).name.view(), partner, look.ring, ms_of(wait)),
      {{"wait_ms", fmt::format("{:.0f}", ms_of(wait))}});
}

void Engine::tell_no_vigil(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  if (!quorum_look_ || !quorum_look_->partner_member || now - quorum_look_->began >= lease_time()) {
    return tell_quorum_trouble(now, index, no_quorum_text(now));
  }
  if (std::exchange(extra(pool).lease.trouble_told, true)) return;
  const std::string_view partner = config_.partner.view();
  record(now, Severity::warning, "partner-in-ring", index, pool.decision(),
         fmt::format("{}: {} is {}, but is a member of Corosync ring {}: {}it can renew its lease until it leaves the "
                     "ring. Check the rails, and hapaird and ccmd on that node{}",
                     plan(index).name.view(), partner, heartbeat::text_of(partner_.verdict()), quorum_look_->ring,
                     quorum_withholds(now, index) ? "it is alive and will not be fenced; " : "",
                     quorum_withholds(now, index)
                         ? fmt::format("; to fence it anyway, run here: hapair takeover {}", plan(index).name.view())
                         : ""));
}

// When a claim whose proof is a vigil should long have had one.
std::optional<Instant> Engine::no_vigil_at(PoolIndex index) const {
  if (!waits_for_quorum(lifecycle_.last_step(), index) || extras_[index].lease.vigil ||
      extras_[index].lease.trouble_told) {
    return std::nullopt;
  }
  return pools_[index].claim().written_at + lease_time();
}

std::optional<Instant> Engine::vigil_over(PoolIndex index) const {
  const auto& vigil = extras_[index].lease.vigil;
  if (!vigil || !keeps_vigil(index)) return std::nullopt;
  return vigil->since + vigil_wait(vigil->slack, store_.durable(index).lease_over);
}

// ---- what is asked of the shell ----------------------------------------------------------------------------------

// How often; nothing where Corosync is not asked at all.
std::optional<Duration> Engine::quorum_pace(Instant now) const {
  if (!by_quorum()) return std::nullopt;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].may_run() || may_arm(i) || waits_for_quorum(now, i)) {
      return look_pace();
    }
  }
  return kIdleLook;
}

void Engine::ask_quorum(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (const auto at = no_vigil_at(i); at && now >= *at) tell_no_vigil(now, i);
  }
  const std::optional<Duration> pace = quorum_pace(now);
  if (!pace) return;
  if (pace != std::exchange(quorum_pace_, pace)) quorum_look_at_ = std::min(quorum_look_at_, now);
  if (now < quorum_look_at_) return;
  quorum_look_at_ = now + *pace;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].may_run()) prepare_lease(now, i);
    // The last look of a vigil.
    if (const auto over = vigil_over(i); over && *over > now) quorum_look_at_ = std::min(quorum_look_at_, *over);
  }
  ++quorum_unanswered_;
  out_.send(LookAtQuorum{});
}

}  // namespace hapair::agent
