// Leases on Corosync's quorum: looks at it, this node's renewals by them, and the vigil over a partner that is gone.
// Why this is safe: agent/core/arbiter/quorum_lease.h.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "agent/core/engine.h"

namespace hapair::agent {

void Engine::on(Instant now, const QuorumSeen& event) { leases_.on_checks(now, source_->on_quorum_seen(now, event)); }

}  // namespace hapair::agent
