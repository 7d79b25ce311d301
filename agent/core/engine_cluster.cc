// Arbiter pacemaker: a cluster says which node serves a pool, and this engine does nothing of its own but obey, with
// the proofs that it would ask for otherwise wherever the partner is heard. That the cluster wants a pool here is a
// level: it is pursued until the pool is served, and a pool that runs here without it is stopped.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::on(Instant now, const ClusterTold& event) {
  out_.log(now, partner_.decision(), msg::ClusterAnswered{event});
}

}  // namespace hapair::agent
