// Compares how well clients can reach each pool on this node and on the partner.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/partner/partner_tracker.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class ClientNetwork {
 public:
  ClientNetwork(const EngineConfig& config, Outbox& out, const PartnerTracker& partner);

  void on_seen(Instant now, const ClientNetworkSeen& seen);
  // Called after each event.
  void compare(Instant now);

  [[nodiscard]] const std::optional<NetworkFaults>& faults(PoolIndex pool) const { return entries_[pool].own; }
  // Empty if clients can reach this node.
  [[nodiscard]] const std::string& problem(PoolIndex pool) const { return entries_[pool].detail; }
  [[nodiscard]] std::optional<Instant> partner_better_since(PoolIndex pool) const {
    return entries_[pool].better_since;
  }
  // Since when the partner's client network has been no worse than this node's; empty while it is worse.
  [[nodiscard]] std::optional<Instant> partner_no_worse_since(PoolIndex pool) const {
    return entries_[pool].no_worse_since;
  }
  // No client can reach the pool here.
  [[nodiscard]] bool cut_off(PoolIndex pool) const { return entries_[pool].cut_off; }
  // No client can reach the pool here, and the partner's last report was better.
  [[nodiscard]] bool only_partner_reachable(PoolIndex pool) const;
  // When clients last regained access to the pool on this node.
  [[nodiscard]] Instant reconnected_at(PoolIndex pool) const { return entries_[pool].reconnected_at; }

 private:
  struct Entry {
    std::optional<NetworkFaults> own;
    bool tolerated = false;  // the clients have another path
    std::string detail;
    bool cut_off = false;
    Instant reconnected_at = Instant::min();
    std::optional<Instant> better_since;
    std::optional<Instant> no_worse_since = Instant();
  };

  Outbox& out_;
  const PartnerTracker& partner_;
  std::vector<Entry> entries_;
};

}  // namespace hapair::agent
