// The partner's leases. Once this node has stored that the partner keeps one, it is *armed*: it may take over when that
// lease has expired (agent/core/arbiter/lease.h).
#pragma once

#include "agent/core/arbiter/lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"

namespace hapair::agent {

// The partner's node lease has expired.
struct LeaseExpiry {
  Instant began;  // what the partner has said since then may have ended the proof
  std::string text;
};

class PartnerLeases {
 public:
  PartnerLeases(const EngineConfig& config, OwnershipStore& store, const PoisonState& poison,
                const PartnerTracker& partner, const Pools& pools, const LeaseBasis& basis);

  // The record stays armed only while the owner reports the same lease.
  void disarm_if_stale(PoolIndex pool);
  // Call only if may_arm() and the arbiter confirms the owner.
  void arm(PoolIndex pool);

  // By the partner's last status, both nodes use the same mailbox disks or Corosync cluster.
  [[nodiscard]] bool same_arbiter() const {
    return partner_.view() && same_mailbox(basis_.digest(), partner_.view()->mailbox);
  }
  [[nodiscard]] bool can_agree() const {
    return partner_.healthy() && same_arbiter() && basis_.sharing() == MailboxSeen::Sharing::shown;
  }
  // True if arm() needs only the arbiter's confirmation of the owner.
  [[nodiscard]] bool may_arm(PoolIndex pool) const;
  // True if the lease's expiry would allow a takeover, even of a partner that died before this hapaird started.
  [[nodiscard]] bool expiry_possible(PoolIndex pool) const { return node_armed() || pool_armed(pool); }
  // The partner has promised to keep its node lease (lease_agreement.h).
  [[nodiscard]] bool node_armed() const;
  // An older partner serves the pool under a lease.
  [[nodiscard]] bool pool_armed(PoolIndex pool) const;
  // An older partner does not say how its time is divided.
  [[nodiscard]] LeaseTerms terms(PoolIndex pool) const {
    const PoolDurable& record = store_.durable(pool);
    return node_armed() ? *store_.durable().pair.armed
                        : LeaseTerms{record.lease_over, record.lease_over, record.mailbox};
  }

 private:
  const EngineConfig& config_;
  OwnershipStore& store_;
  const PoisonState& poison_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const LeaseBasis& basis_;
};

}  // namespace hapair::agent
