// Pacemaker's promote and demote, each for one pool.
#pragma once

#include "agent/core/commands/command_result.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class ClusterCommands {
 public:
  ClusterCommands(Outbox& out, const PoisonState& poison, PartnerOwnership& ownership, Pools& pools,
                  Placement& placement, PoolDriver& driver);

  CommandResult promote(Instant now, const OperatorCommand& command);
  CommandResult demote(Instant now, const OperatorCommand& command);

 private:
  [[nodiscard]] bool names_one_pool(const OperatorCommand& command) const {
    return command.pools.size() == 1 && command.pools.front() < pools_.size();
  }

  Outbox& out_;
  const PoisonState& poison_;
  PartnerOwnership& ownership_;
  Pools& pools_;
  Placement& placement_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
