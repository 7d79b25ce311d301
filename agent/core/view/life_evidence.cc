#include "agent/core/view/life_evidence.h"

namespace hapair::agent {

std::string_view life_evidence(const EngineState& view) {
  if (view.partner.responds() || view.partner.proven_down()) return {};
  if (view.signs.partner_lives()) return "shows life on its disks";
  if (view.source().partner_is_member()) return "is still a member of the Corosync cluster";
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    if (view.copies.own(i).linked) return "is still connected through a replication link";
  }
  return {};
}

}  // namespace hapair::agent
