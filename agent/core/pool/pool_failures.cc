#include "agent/core/pool/pool_failures.h"

#include <algorithm>

namespace hapair::agent {

void PoolFailures::record(Instant now, const EnginePolicy& policy, Duration failure_timeout) {
  marked_ = true;
  pause_ = std::clamp(2 * pause_, policy.first_retry, policy.longest_retry);
  retry_at_ = now + pause_;
  // Otherwise a short timeout would end the backoff.
  expires_at_ = now + std::max(failure_timeout, 2 * pause_);
}

bool PoolFailures::expire(Instant now) {
  if (!expires_at_ || now < *expires_at_) return false;
  const bool was_marked = marked_;
  clear();
  return was_marked;
}

void PoolFailures::add_wakeups(Wakeup& wakeup) const {
  wakeup.if_ahead(retry_at_);
  wakeup.if_ahead(expires_at_);
}

}  // namespace hapair::agent
