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

void Engine::refuse_unprovable(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  pool.refuse_takeover();
  const std::string_view partner = config_.partner.view();
  const bool renews = source_->partner_keeps_lease();
  const bool armed =
      store_.durable(index).armed.value() != 0 && store_.durable(index).armed == store_.durable(index).epoch;
  pool.explain(
      armed && basis_.digest() == 0
          ? fmt::format("there is no fence device, and the arbiter is not available yet to time the lease of {}",
                        partner)
      : renews ? fmt::format("there is no fence device, and {} is alive and renews its lease through Corosync", partner)
               : fmt::format("there is no fence device, and {} does not serve the pool under a lease{}", partner,
                             !basis_.problem().empty() ? fmt::format(" ({})", basis_.problem()) : ""));
  const std::string proof =
      renews ? fmt::format("Check its storage. To move the pool here, power {} off. After verifying", partner)
             : std::string("A reboot of that node allows the takeover. Otherwise, after verifying");
  record(now, Severity::error, "needs-operator", index, partner_.decision(),
         fmt::format("{}: not taken over: {}. {} that it is off, run here: hapair confirm-down {}",
                     plan(index).name.view(), pool.reason(), proof, partner));
}

bool Engine::take_expiry(Instant now, PoolIndex index) {
  return source_->expiry_permit(now, index) &&
         driver_.fire(now, index,
                      Trigger{PoolEvent::lease_expired, pools_[index].decision(), source_->expiry_permit(now, index)});
}

}  // namespace hapair::agent
