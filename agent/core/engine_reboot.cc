// A partner that reboots: what a page of a later life of its kernel means for the pools that its earlier life had,
// which answers may be given to the new one, and what is told of one that gets no further.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::on(Instant /*now*/, const PartnerSeen& event) { partner_.on_sighting(event.sighting); }

bool Engine::wants_sighting() const {
  if (partner_.proven_down()) return true;
  return std::ranges::any_of(pools_, [](const PoolMachine& pool) {
    return pool.state() == PoolState::claiming || pool.state() == PoolState::fencing;
  });
}

}  // namespace hapair::agent
