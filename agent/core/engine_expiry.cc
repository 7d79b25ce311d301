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

// Where no fence device has confirmed anything: each may have died with the partner.
std::string Engine::way_without_a_fence() const {
  const bool failed = history_.last() && history_.last()->result != FenceResult::confirmed;
  if (!failed || partner_.verdict() != heartbeat::Verdict::unreachable) return {};
  return fmt::format(
      "; if no fence device can answer, verify that {0} is powered off, then run here: hapair confirm-down {0}",
      config_.partner.view());
}

}  // namespace hapair::agent
