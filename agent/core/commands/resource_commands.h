// hapair resource restart and hapair resource cleanup, on this node.
#pragma once

#include "agent/core/commands/command_result.h"
#include "agent/core/fencing/reset_limit.h"
#include "agent/core/flow/pool_changer.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "agent/core/pool/standby_probe.h"

namespace hapair::agent {

class ResourceCommands {
 public:
  ResourceCommands(const EngineConfig& config, Outbox& out, const InhibitionSet& inhibitions, Pools& pools,
                   StandbyProbe& standby, PlannedMoves& moves, PoolDriver& driver, const PoolChanger& changer,
                   ResetLimit& resets);

  CommandResult run(Instant now, const OperatorCommand& command);

 private:
  void clean_up(Instant now, ResourceId id);

  const EngineConfig& config_;
  Outbox& out_;
  const InhibitionSet& inhibitions_;
  Pools& pools_;
  StandbyProbe& standby_;
  PlannedMoves& moves_;
  PoolDriver& driver_;
  const PoolChanger& changer_;
  ResetLimit& resets_;
};

}  // namespace hapair::agent
