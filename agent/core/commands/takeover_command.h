// hapair takeover
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/commands/command_result.h"
#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_limit.h"
#include "agent/core/flow/fence_rules.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class TakeoverCommand {
 public:
  TakeoverCommand(const EngineConfig& config, Outbox& out, const InhibitionSet& inhibitions, const PoisonState& poison,
                  const PartnerTracker& partner, const PartnerOwnership& ownership, Pools& pools,
                  const LeaseSource& source, FenceCoordinator& fence, const FenceLimit& limit, PoolDriver& driver,
                  const FenceRules& rules);

  CommandResult run(Instant now, const OperatorCommand& command);

 private:
  void take(Instant now, PoolIndex pool, const OperatorCommand& command, std::uint64_t decision);
  [[nodiscard]] bool returns_automatically(PoolIndex pool) const;
  [[nodiscard]] std::optional<msg::Obstacle> obstacle_to(PoolIndex pool, const OperatorCommand& command) const;
  [[nodiscard]] std::optional<std::string> refusal(Instant now, PoolIndex pool, bool force) const;
  [[nodiscard]] std::optional<std::string> release_refusal(PoolIndex pool) const;

  const EngineConfig& config_;
  Outbox& out_;
  const InhibitionSet& inhibitions_;
  const PoisonState& poison_;
  const PartnerTracker& partner_;
  const PartnerOwnership& ownership_;
  Pools& pools_;
  const LeaseSource& source_;
  FenceCoordinator& fence_;
  const FenceLimit& limit_;
  PoolDriver& driver_;
  const FenceRules& rules_;
};

}  // namespace hapair::agent
