// The transition table at work: which events hold for a pool now, which row they take, and what entering a state does.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

using heartbeat::Verdict;

}  // namespace

// Events that are states of the world, looked at after every step until nothing more follows from them.
void Engine::settle(Instant now) {
  if (inhibitions_.end_expired(now)) driver_.apply_maintenance(now);
  contact_.update(now);
  fencing_.resume(now);
  poisoning_.obey(now);
  reconciler_.reconcile(now);
  poisoning_.obey(now);
  fencing_.settle(now);
  reconciler_.poll_leases(now);
  placement_->notify_cluster(now);
  leases_.log_left_under_lease(now);
  advisor_.log_isolation(now);
}

}  // namespace hapair::agent
