// The one proof that the partner is down. Every source produces it, and every takeover consumes it.
//
// Invariant: while a proof is stored, the partner cannot write to what its scope covers.
//
// That is true when the proof is made. To start a pool afterwards, the partner needs a permit, in that boot or a later
// one. Each way to get one ends the proof first:
//   1. This node's release or consent. This node gives them only after it has read the partner's new status, and it
//      offers nothing while the proof is stored.
//   2. This node's death. The proof is kept in run_dir, so it ends with the boot.
//   3. The expiry of this node's lease. This node then renews no lease before it has dropped the proof (node_lease.h).
//   4. A poison order, which this node answers only after it has dropped the proof.
//   5. A preemption on the reserved disks. The partner then gives signs of life there, and this node reads them before
//      it uses an earlier proof for such a pool. The disks allow one writer in any case.
// Pacemaker can give the partner a pool without any of these, so no proof outlasts its evidence there.
#pragma once

#include <optional>

#include "agent/core/model/boot_memory.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class StoredProof {
 public:
  explicit StoredProof(const EngineConfig& config) : config_(config) {}

  // Takes the proof of an earlier hapaird.
  void restore(std::optional<DownProof> proof);
  // Ignored if the stored proof covers more, or if the partner has returned since the evidence `began` to be gathered.
  // Returns true if it is stored.
  bool take(DownProof proof, Instant began);
  // The partner shows life.
  void drop() { proof_.reset(); }
  // The partner may also have got a pool or a current copy, so evidence that is still being gathered is void too.
  void on_return(Instant now);
  void end_waiver();

  [[nodiscard]] const std::optional<DownProof>& get() const { return proof_; }
  [[nodiscard]] bool is_from(ProofSource source) const { return proof_ && proof_->source == source; }
  [[nodiscard]] bool covers(PoolIndex pool) const { return proof_ && covers(proof_->scope, pool); }
  [[nodiscard]] bool covers(ProofScope scope, PoolIndex pool) const {
    return scope >= ProofScope::pools || config_.pools[pool].reserves_disks;
  }
  [[nodiscard]] bool covers_all_pools() const;
  [[nodiscard]] bool covers_copies() const { return proof_ && proof_->scope == ProofScope::node; }

 private:
  const EngineConfig& config_;
  std::optional<DownProof> proof_;
  Instant returned_at_;
};

}  // namespace hapair::agent
