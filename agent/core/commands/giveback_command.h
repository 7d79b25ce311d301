// hapair giveback
#pragma once

#include "agent/core/commands/command_result.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class GivebackCommand {
 public:
  GivebackCommand(const EngineConfig& config, Outbox& out, const InhibitionSet& inhibitions, const Pools& pools,
                  PlannedMoves& moves, PoolDriver& driver);

  CommandResult run(Instant now, const OperatorCommand& command);

 private:
  const EngineConfig& config_;
  Outbox& out_;
  const InhibitionSet& inhibitions_;
  const Pools& pools_;
  PlannedMoves& moves_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
