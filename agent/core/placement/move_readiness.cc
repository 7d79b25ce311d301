#include "agent/core/placement/move_readiness.h"

namespace hapair::agent {

std::optional<msg::Obstacle> readiness_obstacle(const PairState& view, PoolIndex pool, MoveTarget target) {
  const bool here = target == MoveTarget::this_node;
  const unsigned own = view.publisher.node_faults();
  const unsigned theirs = view.partner.view()->faults;
  const unsigned only_on_target = here ? own & ~theirs : theirs & ~own;
  const bool unready = here ? view.publisher.unready(pool) : view.partner.pool(pool)->unready;
  if (unready || (only_on_target & NodeFaults::kConflict) != 0)
    return here ? msg::Obstacle::unready_here : msg::Obstacle::partner_unready;
  if (((here ? theirs : own) & NodeFaults::kExportsPool) != 0)
    return here ? msg::Obstacle::exported_by_partner : msg::Obstacle::exported_here;
  if (((here ? own : theirs) & NodeFaults::kUnchecked) != 0)
    return here ? msg::Obstacle::unchecked_here : msg::Obstacle::partner_unchecked;
  return std::nullopt;
}

}  // namespace hapair::agent
