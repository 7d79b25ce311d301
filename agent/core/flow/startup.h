// Loads the ownership record, and probes the pools. With an unusable record, the node stays offline instead.
#pragma once

#include <cstdint>
#include <string>

#include "agent/core/flow/pool_driver.h"

namespace hapair::agent {

void start_engine(EngineState& state, PoolDriver& driver, Instant now, const Started& event);
// Discards the unusable record at an operator's request. Returns the decision number.
std::uint64_t discard_record(EngineState& state, PoolDriver& driver, Instant now, const std::string& by);

}  // namespace hapair::agent
