// The partner's leases: arms against them, and claims that their expiry proves. Why this is safe:
// agent/core/arbiter/lease.h.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/arbiter/lease.h"
#include "agent/core/engine.h"

namespace hapair::agent {

std::string Engine::way_to_take(PoolIndex index) const {
  return !rules_.needs_confirmation(index)
             ? fmt::format("run here: hapair takeover {}", plan(index).name.view())
             : fmt::format("verify that {0} is powered off, then run here: hapair confirm-down {0}",
                           config_.partner.view());
}

}  // namespace hapair::agent
