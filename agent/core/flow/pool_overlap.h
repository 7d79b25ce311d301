// While the nodes' configurations differ, a disk or address can be in one pool here and in another on the partner. A
// permit covers only its own pool, so these checks keep both nodes from using that disk or address.
//
// Each node's own configuration has no conflict. So an overlap needs two pools whose disks or addresses both differ
// between the nodes, and the published digests show that. A node publishes a new digest only when it has freed what the
// pool lost.
#pragma once

#include <optional>
#include <string>

#include "agent/core/model/engine_events.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"

namespace hapair::agent {

struct PoolOverlap {
  const EngineConfig& config;
  const PartnerTracker& partner;
  const Pools& pools;

  // What PoolDurable::agreed_usage should be, given the partner's status.
  [[nodiscard]] std::uint16_t agreed_usage(PoolIndex pool) const;
  // Each returns the name of a pool under which the partner may hold what this node would start.
  [[nodiscard]] std::optional<std::string> against_start(PoolIndex pool) const;
  // For a reload that starts resources in a pool that is served here.
  [[nodiscard]] std::optional<std::string> against_reload(PoolIndex pool, const ChangePools& request) const;
};

}  // namespace hapair::agent
