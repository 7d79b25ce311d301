// Leases of pools that run here, and what all leases ask of the shell. Why this is safe: agent/core/arbiter/lease.h.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

// ---- events ------------------------------------------------------------------------------------------------------

void Engine::on(Instant now, const LeaseGround& event) {
  const std::uint64_t digest = basis_.digest();
  leases_.on_ground(now, event);
  // A takeover may have been refused only because the arbiter was not known yet.
  if (basis_.digest() == digest || config_.policy.fences) return;
  for (PoolMachine& pool : pools_) pool.allow_takeover_unless_disk_failed();
}

void Engine::on(Instant now, const OwnershipSeen& event) { leases_.on_checks(now, source_->on_disks_read(now, event)); }

void Engine::on(Instant now, const BallotDone& event) { source_->on_ballot_done(now, event); }

}  // namespace hapair::agent
