// The event that keeps an operator's reason for a hold or a move, and the hold's time limit. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

struct DecisionRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;  // below `first` if there is none
};

// A stop or a standby has no decision of its own, so each that it has `opened` gets an event, which names the person.
// Other commands get one, unless they have neither a reason nor a limit, or the engine's own event has them.
std::vector<Record> reason_records(Instant now, const OperatorCommand& command, const CommandReply& reply,
                                   const PoolList& pools, DecisionRange opened);

}  // namespace hapair::agent
