// Keeps what this node may rely on without its partner: the stored proof, the pools that it has kept through a stop,
// and what the partner has promised. It ends each of them before the partner can act against it (stored_proof.h).
#pragma once

#include <optional>

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class ProofKeeper {
 public:
  ProofKeeper(const EngineState& view, Outbox& out, OwnershipStore& store, PartnerTracker& partner)
      : view_(view), out_(out), store_(store), partner_(partner) {}

  // The partner has taken this node's disks.
  void on_preempted(Instant now);
  // This boot has announced its end, which the partner may take as a proof.
  void on_shutdown_announced(Instant now);
  // Called at every step, before the pools are reconciled.
  void update(Instant now);
  // Called at the end of every step.
  void save();

 private:
  void note_tested_signs();
  void give_up_kept();

  const EngineState& view_;
  Outbox& out_;
  OwnershipStore& store_;
  PartnerTracker& partner_;
  std::optional<BootMemory> saved_;
};

}  // namespace hapair::agent
