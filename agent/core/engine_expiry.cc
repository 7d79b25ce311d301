// The partner's leases: arms against them, and claims that their expiry proves. Why this is safe:
// agent/core/arbiter/lease.h.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/arbiter/lease.h"
#include "agent/core/engine.h"

namespace hapair::agent {

// The record is armed against the owner's epoch while the owner says that it serves under a lease.
void Engine::follow_arms(PoolIndex index) {
  const PartnerPool* partner = partner_.pool(index);
  const PoolDurable& mine = store_.wanted(index);
  const bool holds = partner == nullptr || (partner->leased && partner->owner == PoolOwner::publisher &&
                                            partner_.view()->lease_over <= mine.lease_over);
  if (mine.owner != config_.partner || mine.armed != mine.epoch || !holds) store_.disarm(index);
  if (!may_arm(index)) return;
  const Lease& lease = extras_[index].lease;
  const bool decided = lease.learnt && lease.known && lease.known->value.owner == ccm::other(config_.own_side()) &&
                       lease.known->value.epoch >= partner->epoch;
  if (by_quorum() ? !partner_in_ring() : !decided) return;
  PoolDurable& record = store_.edit(index);
  record.armed = partner->epoch;
  record.lease_over = partner_.view()->lease_over;
  record.mailbox = ground_.mailbox;
}

// All that is known without the disks, or Corosync, lets this node be armed, and it is not.
bool Engine::may_arm(PoolIndex index) const {
  const PartnerPool* partner = partner_.pool(index);
  const PoolDurable& mine = store_.wanted(index);
  return pools_[index].state() == PoolState::elsewhere && !poison_.pending() && partner != nullptr && partner->leased &&
         partner->owner == PoolOwner::publisher && partner_may_arm() && partner_.view()->lease_over.count() > 0 &&
         mine.owner == config_.partner && mine.epoch == partner->epoch && mine.armed != partner->epoch;
}

// The partner can be waited for: what is on disk says so, and what is on its way there too. That was agreed with it,
// and holds where no page of it was read in this life of the agent: it may have died first.
bool Engine::expiry_possible(PoolIndex index) const {
  const auto armed = [this](const PoolDurable& record) {
    return record.owner == config_.partner && record.armed.value() != 0 && record.armed == record.epoch;
  };
  return config_.policy.lease_arbiter != LeaseArbiter::none && (!partner_.view() || one_mailbox()) &&
         same_mailbox(ground_.mailbox, store_.durable(index).mailbox) && armed(store_.durable(index)) &&
         armed(store_.wanted(index));
}

// What there is no fence for is taken when its lease is over, and nothing at Corosync ends the lease of one that lives.
bool Engine::renews_at_corosync() const { return by_quorum() && !config_.policy.fences && partner_.responds(); }

// A claim of it may come to a proof without an operator, or is for a life of the partner that is proved to be over.
bool Engine::provable(PoolIndex index) const {
  return config_.policy.fences || (expiry_possible(index) && !renews_at_corosync()) || partner_.proven_down() ||
         partner_.confirmed_down();
}

// Where its owner cannot be asked, and nothing here could prove that it has stopped, a command is not enough.
bool Engine::takes_a_witness(PoolIndex index) const { return !partner_.responds() && !provable(index); }

std::string Engine::way_to_take(PoolIndex index) const {
  return !takes_a_witness(index) ? fmt::format("run here: hapair takeover {}", plan(index).name.view())
                                 : fmt::format("verify that {0} is powered off, then run here: hapair confirm-down {0}",
                                               config_.partner.view());
}

// Where no fence device has confirmed anything: each may have died with the partner.
std::string Engine::way_without_a_fence() const {
  const bool failed = history_.last() && history_.last()->result != FenceResult::confirmed;
  if (!failed || partner_.verdict() != heartbeat::Verdict::unreachable) return {};
  return fmt::format(
      "; if no fence device can answer, verify that {0} is powered off, then run here: hapair confirm-down {0}",
      config_.partner.view());
}

void Engine::refuse_unprovable(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  pool.refuse_takeover();
  const std::string_view partner = config_.partner.view();
  const bool renews = renews_at_corosync();
  const bool armed =
      store_.durable(index).armed.value() != 0 && store_.durable(index).armed == store_.durable(index).epoch;
  pool.explain(
      armed && ground_.mailbox == 0
          ? fmt::format("there is no fence device, and the arbiter is not available yet to time the lease of {}",
                        partner)
      : renews ? fmt::format("there is no fence device, and {} is alive and renews its lease through Corosync", partner)
               : fmt::format("there is no fence device, and {} does not serve the pool under a lease{}", partner,
                             by_quorum() && !ground_.problem.empty() ? fmt::format(" ({})", ground_.problem) : ""));
  const std::string proof =
      renews ? fmt::format("Check its storage. To move the pool here, power {} off. After verifying", partner)
             : std::string("A reboot of that node allows the takeover. Otherwise, after verifying");
  record(now, Severity::error, "needs-operator", index, partner_.decision(),
         fmt::format("{}: not taken over: {}. {} that it is off, run here: hapair confirm-down {}",
                     plan(index).name.view(), pool.reason(), proof, partner));
}

void Engine::take_claim(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  const ccm::OwnershipDecision& decided = *extra(pool).lease.known;
  if (pool.state() != PoolState::fencing || decided.value.owner != config_.own_side() ||
      decided.value.epoch < store_.durable(index).claim) {
    return;
  }
  extra(pool).lease.claim_decided = decided;
  extra(pool).lease.claim_decided_at = now;
  const Duration wait = expiry_wait(store_.durable(index).lease_over);
  record(now, Severity::notice, "claim-decided", index, pool.decision(),
         fmt::format("{}: claim for epoch {} committed to the mailbox disks; the lease of {} expires within {:.0f} ms",
                     plan(index).name.view(), decided.value.epoch.value(), config_.partner.view(), ms_of(wait)),
         {{"wait_ms", fmt::format("{:.0f}", ms_of(wait))}});
}

std::optional<Instant> Engine::expiry_at(PoolIndex index) const {
  if (by_quorum()) return vigil_over(index);
  const Lease& lease = extras_[index].lease;
  if (pools_[index].state() != PoolState::fencing || !lease.claim_decided || !expiry_possible(index))
    return std::nullopt;
  return lease.claim_decided_at + expiry_wait(store_.durable(index).lease_over);
}

bool Engine::take_expiry(Instant now, PoolIndex index) {
  const auto at = expiry_at(index);
  if (!at || now < *at) return false;
  // The last look of a vigil is yet to come.
  if (by_quorum() && extras_[index].lease.vigil->newest < *at) return false;
  return fire(now, index, PoolEvent::lease_expired, pools_[index].decision());
}

}  // namespace hapair::agent
