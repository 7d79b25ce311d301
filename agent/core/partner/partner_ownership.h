// Compares the ownership record with what the partner reports, and keeps the record up to date with it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/ownership/permit.h"
#include "agent/core/partner/partner_tracker.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PartnerOwnership {
 public:
  PartnerOwnership(const EngineConfig& config, OwnershipStore& store, const PartnerTracker& partner);

  // Records that the partner owns the pool, if its status proves that. `state` is the pool's state here.
  void follow(PoolIndex pool, PoolState state);
  // The cluster or the witness has seen the pool served at `epoch`.
  void raise_epoch_floor(PoolIndex pool, Epoch epoch) { floors_[pool] = std::max(floors_[pool], epoch); }

  [[nodiscard]] bool partner_holds(PoolIndex pool, PoolState state) const;
  // The partner runs the pool, and its ownership is the newer one.
  [[nodiscard]] bool partner_runs_above(PoolIndex pool) const;
  // The partner reports that it owns the pool at a higher epoch.
  [[nodiscard]] bool partner_took(PoolIndex pool) const;
  // True if the partner took the pool from this node without a release.
  [[nodiscard]] bool partner_claimed(PoolIndex pool) const;

  [[nodiscard]] Epoch known_epoch(PoolIndex pool) const;
  // The result is at most kClaimReach above known_epoch(), so Pacemaker can store an upper bound in advance.
  [[nodiscard]] Epoch epoch_to_claim(PoolIndex pool, bool uses_leases) const;

  // The proofs that use the partner's status or a fence. Each is empty while it is incomplete.
  [[nodiscard]] std::optional<TakeoverPermit> release_permit(PoolIndex pool) const;
  [[nodiscard]] std::optional<TakeoverPermit> consent_permit(PoolIndex pool, std::uint64_t asked_serial) const;
  [[nodiscard]] std::optional<TakeoverPermit> kept_permit(PoolIndex pool) const;
  [[nodiscard]] std::optional<TakeoverPermit> proof_permit(Instant now, PoolIndex pool, const DownProof& proof) const;
  [[nodiscard]] std::optional<TakeoverPermit> poison_permit(PoolIndex pool, const FenceReport& report) const;

 private:
  const EngineConfig& config_;
  OwnershipStore& store_;
  const PartnerTracker& partner_;
  std::vector<Epoch> floors_ = std::vector<Epoch>(config_.pools.size());
};

}  // namespace hapair::agent
