// Whether a claim needs a fence, and when this node's turn comes.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/fencing/tie_break.h"
#include "agent/core/flow/disk_signs.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/client_network.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class FenceRules {
 public:
  FenceRules(const EngineConfig& config, const Lifecycle& lifecycle, const PartnerTracker& partner,
             const PartnerOwnership& ownership, const Pools& pools, const PartnerLeases& partner_leases,
             const LeaseSource& source, const Placement& placement, const ClientNetwork& network,
             const DiskSigns& signs);

  [[nodiscard]] bool needs_fence(Instant now, PoolIndex pool) const;
  // Why a claim starts no fence.
  enum class Restraint : std::uint8_t { none, never_heard, no_clients, partner_lives, preempted };
  [[nodiscard]] Restraint restraint(PoolIndex pool) const;
  [[nodiscard]] bool waits_for_proof(PoolIndex pool) const { return restraint(pool) != Restraint::none; }
  // The claim is automatic, and the partner's kernel and resources may be healthy.
  [[nodiscard]] bool only_daemon_lost(PoolIndex pool) const;
  // When this node begins to query the power of a partner that it has not heard. Nothing if the pool does not need
  // that.
  [[nodiscard]] std::optional<Instant> query_alone_at(PoolIndex pool) const;
  // The earliest start of a round for this claim, from `now` on.
  [[nodiscard]] Instant fence_at(Instant now, PoolIndex pool) const;
  // Nothing unless the claim is automatic and the partner may be about to fence this node.
  [[nodiscard]] std::optional<Turns> turns(PoolIndex pool) const;
  [[nodiscard]] Instant automatic_fence_at() const;
  [[nodiscard]] TieBreak tie_break() const;
  // Signs of life on the disks decide whether the silent partner is fenced.
  [[nodiscard]] bool disks_decide() const { return split() && (signs_.agreed() || signs_.quiet_since()); }
  [[nodiscard]] bool has_devices() const { return config_.policy.fences; }
  // A claim can be proven without an operator, or the partner is already known to be down.
  [[nodiscard]] bool provable(PoolIndex pool) const;
  // The owner cannot be asked, and only `hapair confirm-down` could prove that it has stopped.
  [[nodiscard]] bool needs_confirmation(PoolIndex pool) const { return !partner_.responds() && !provable(pool); }

 private:
  [[nodiscard]] bool automatic(PoolIndex pool) const;
  [[nodiscard]] bool split() const;
  // The start of the extra turn that this node has because the partner shows no life on the disks.
  [[nodiscard]] std::optional<Instant> extra_turn_at() const;

  const EngineConfig& config_;
  const Lifecycle& lifecycle_;
  const PartnerTracker& partner_;
  const PartnerOwnership& ownership_;
  const Pools& pools_;
  const PartnerLeases& partner_leases_;
  const LeaseSource& source_;
  const Placement& placement_;
  const ClientNetwork& network_;
  const DiskSigns& signs_;
};

}  // namespace hapair::agent
