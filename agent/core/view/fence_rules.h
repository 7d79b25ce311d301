// Collects the facts for the decision in fencing/fence_rule.h, and works out when this node's turn comes.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/fencing/fence_rule.h"
#include "agent/core/fencing/tie_break.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class EngineState;

class FenceRules {
 public:
  explicit FenceRules(const EngineState& view) : view_(view) {}

  // Why this pool wants the partner fenced.
  [[nodiscard]] FenceReason reason(Instant now, PoolIndex pool) const;
  // Whether a round may start now for that reason, and if not, why.
  [[nodiscard]] FenceRule decide(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool awaits_proof(PoolIndex pool) const;
  // A pool that only the partner can serve, and may be serving.
  [[nodiscard]] std::optional<PoolIndex> only_copy_on_partner() const;
  [[nodiscard]] bool wants_power_state(Instant now) const;
  // A claim or held writes wait for more than the stored proof.
  [[nodiscard]] bool lacks_proof() const;
  // A round for this pool must leave the partner's power alone.
  [[nodiscard]] bool only_disks(PoolIndex pool) const;
  // Whether a pool whose owner is not agreed may be claimed. A node that is alone needs a third party for that.
  [[nodiscard]] bool may_claim_unsettled(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool lease_decides_alone(Instant now) const;
  // The claim is automatic, and the partner's kernel and resources may be healthy.
  [[nodiscard]] bool only_daemon_lost(PoolIndex pool) const;
  // The earliest start of a round for this claim, from `now` on.
  [[nodiscard]] Instant fence_at(Instant now, PoolIndex pool) const;
  // This node's turns to fence. Empty if the fence is forced or requested, or the partner cannot be about to fence too.
  [[nodiscard]] std::optional<Turns> turns(PoolIndex pool) const;
  [[nodiscard]] Instant automatic_fence_at() const;
  // When a fence that the partner may have begun out of turn, or in an earlier split, would have ended.
  [[nodiscard]] Instant safe_at() const;
  [[nodiscard]] TieBreak tie_break() const;
  // This node may want to fence, and the partner may be taking turns by the timing that it last heard.
  [[nodiscard]] bool turns_fixed() const;
  // Signs of life on the disks decide whether the silent partner is fenced.
  [[nodiscard]] bool disks_decide() const;

  // A claim can be proven without an operator, or the partner is already known to be down.
  [[nodiscard]] bool provable(PoolIndex pool) const;
  // The owner cannot be asked, and only `hapair confirm-down` could prove that it has stopped.
  [[nodiscard]] bool needs_confirmation(PoolIndex pool) const;

 private:
  // Held writes count as an automatic claim.
  [[nodiscard]] const Claim& claim(PoolIndex pool) const;
  [[nodiscard]] bool partner_may_be_serving() const;
  [[nodiscard]] bool automatic(PoolIndex pool) const;
  [[nodiscard]] bool split() const;
  [[nodiscard]] bool never_heard() const;
  [[nodiscard]] bool disks_suffice(PoolIndex pool) const;
  [[nodiscard]] bool disks_quiet() const;
  [[nodiscard]] bool only_lease_left(Instant now, PoolIndex pool, FenceReason reason) const;
  [[nodiscard]] Instant turns_since() const;
  [[nodiscard]] Instant ordered_fence_at(Instant now) const;
  [[nodiscard]] Instant claimed_fence_at(PoolIndex pool) const;
  // The start of the extra turn that this node has because the partner shows no life on the disks.
  [[nodiscard]] std::optional<Instant> extra_turn_at() const;

  const EngineState& view_;
};

}  // namespace hapair::agent
