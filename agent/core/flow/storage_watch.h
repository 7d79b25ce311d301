// Checks that the storage of pools not served here is unused: before the partner gets consent to start one, when an
// operator stops or starts one, and periodically. Consent is withheld until its check completes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class StorageWatch {
 public:
  StorageWatch(const EngineState& view, PoolDriver& driver) : view_(view), driver_(driver) {}

  // Called before a pool may start, and again before the status is published.
  void run(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Seen {
    std::optional<std::uint64_t> question;  // the partner's last publication that asked for consent
    bool stopped = false;
  };

  bool take_updates(Instant now, PoolIndex pool);
  [[nodiscard]] std::optional<Instant> routine_at(PoolIndex pool) const;

  const EngineState& view_;
  PoolDriver& driver_;
  std::vector<Seen> seen_ = std::vector<Seen>(view_.pools.size());
};

}  // namespace hapair::agent
