// A configuration that was changed while the agent runs, as far as the engine goes by it.
#include <fmt/core.h>

#include "agent/core/engine.h"
#include "ccm/base/check.h"

namespace hapair::agent {

void Engine::take_policy(Instant now, const EngineConfig& next, bool anew) {
  HAPAIR_CHECK(under_way().empty(), "what is under way is ended by the policy that began it");
  HAPAIR_CHECK(next.pools.size() == pools_.size() && next.shared_config_hash == config_.shared_config_hash,
               "what a pool is changes by a restart only");
  config_.policy = next.policy;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    config_.pools[i] = next.pools[i];
    pools_[i].take_times(now);
    if (!anew || pools_[i].disk_refused()) continue;
    pools_[i].allow_takeover();
    moves_.allow_giveback(i);
  }
}

}  // namespace hapair::agent
