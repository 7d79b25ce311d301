// Checks the storage of the pools that this node does not serve: before the partner gets consent to start one, when an
// operator stops or starts one, and at intervals. NodeStatus withholds the consent until the kernel has answered.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class StorageWatch {
 public:
  StorageWatch(const EngineConfig& config, const InhibitionSet& inhibitions, const PartnerTracker& partner,
               Pools& pools);

  // Called before a pool may start, and again before the status is published.
  void run(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Seen {
    std::optional<std::uint64_t> question;  // the partner's last publication that asked for consent
    bool stopped = false;
  };

  bool take_news(Instant now, PoolIndex pool);
  [[nodiscard]] std::optional<Instant> routine_at(PoolIndex pool) const;

  const EngineConfig& config_;
  const InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  Pools& pools_;
  std::vector<Seen> seen_ = std::vector<Seen>(pools_.size());
};

}  // namespace hapair::agent
