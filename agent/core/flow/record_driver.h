// Writes the ownership record after each step, and lets the pools that waited for a write go on.
#pragma once

#include <cstdint>

#include "agent/core/flow/pool_driver.h"

namespace hapair::agent {

class RecordDriver {
 public:
  RecordDriver(const EngineState& view, Outbox& out, OwnershipStore& store, PoolDriver& driver)
      : view_(view), out_(out), store_(store), driver_(driver) {}

  // One write for everything that changed in this step.
  void flush(Instant now);
  void on_written(Instant now, std::uint64_t generation);
  void on_failed(Instant now, const NotDurable& event);

 private:
  const EngineState& view_;
  Outbox& out_;
  OwnershipStore& store_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
