#include "agent/core/partner/stored_proof.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

// The copies may have been connected while no hapaird watched them.
void StoredProof::restore(std::optional<DownProof> proof) {
  if (config_.policy.cluster_decides) return;
  proof_ = std::move(proof);
  const bool replicates = std::ranges::any_of(config_.pools, &PoolPlan::replicated);
  if (proof_ && replicates) proof_->scope = std::min(proof_->scope, ProofScope::pools);
}

bool StoredProof::take(DownProof proof, Instant began) {
  if (began < returned_at_ || (proof_ && proof_->scope > proof.scope)) return false;
  if (proof_) {
    proof.waives_lease |= proof_->waives_lease;
    proof.vouches_for_copies |= proof_->vouches_for_copies;
  }
  proof_ = std::move(proof);
  return true;
}

void StoredProof::on_return(Instant now) {
  drop();
  returned_at_ = now;
}

void StoredProof::end_waiver() {
  if (proof_) proof_->waives_lease = proof_->vouches_for_copies = false;
}

bool StoredProof::covers_all_pools() const {
  return proof_ &&
         (proof_->scope >= ProofScope::pools || std::ranges::all_of(config_.pools, &PoolPlan::reserves_disks));
}

}  // namespace hapair::agent
