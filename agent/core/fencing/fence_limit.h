// Counts automatic fences in the ownership record. Without a limit, two nodes that cannot see each other would power
// each other off after every boot.
#pragma once

#include <cstddef>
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
  // Removes the last fence from the count, because it switched nothing.
  void refund();
  // Converts fence times from an earlier boot. Even with a wrong wall clock, none ends up in the future.
  void rebase(Instant now);

  // The number of automatic fences still allowed; empty if there is no limit or no device.
  [[nodiscard]] std::optional<std::uint32_t> left(Instant now) const;
  [[nodiscard]] bool reached(Instant now) const { return left(now) == 0U; }
  [[nodiscard]] bool exceeded(Instant now) const;
  // When fencing is allowed again. Call only if reached().
  [[nodiscard]] Instant lifts_at() const;
  // The automatic fences within the limit's window.
  [[nodiscard]] std::ptrdiff_t recent(Instant now) const;

 private:
  const EngineConfig& config_;
  const Lifecycle& lifecycle_;
  OwnershipStore& store_;
};

}  // namespace hapair::agent
