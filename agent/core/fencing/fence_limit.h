// Counts automatic fences in the ownership record. Without a limit, two nodes that cannot see each other would power
// each other off after every boot.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/model/engine_events.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class FenceLimit {
 public:
  FenceLimit(const EngineConfig& config, const Lifecycle& lifecycle, OwnershipStore& store);

  void count(Instant now);
  // The last counted fence switched nothing.
  void refund();
  // Converts the times from an earlier boot. A wrong wall clock puts none in the future.
  void rebase(Instant now);

  // Empty if there is no limit or no device.
  [[nodiscard]] std::optional<std::uint32_t> left(Instant now) const;
  [[nodiscard]] bool reached(Instant now) const { return left(now) == 0U; }
  // Only if reached().
  [[nodiscard]] Instant lifts_at() const;

 private:
  const EngineConfig& config_;
  const Lifecycle& lifecycle_;
  OwnershipStore& store_;
};

}  // namespace hapair::agent
