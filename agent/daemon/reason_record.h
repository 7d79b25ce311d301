// The event that keeps an operator's reason for a hold or a move, and the hold's time limit. Pure.
#pragma once

#include <optional>

#include "agent/core/model/engine_events.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

// Empty if the command has neither, or if the engine's own event has them.
std::optional<Record> reason_record(Instant now, const OperatorCommand& command, const CommandReply& reply,
                                    const PoolList& pools);

}  // namespace hapair::agent
