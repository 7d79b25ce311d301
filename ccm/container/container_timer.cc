#include "ccm/container/container_timer.h"

#include <algorithm>

namespace hapair::ccm {

void ContainerTimer::start(Duration timeout, Instant fed_at, Instant now) {
  // Count from now: a start request that was queued for long must not expire the timer at once.
  if (!running_) {
    running_ = Running{.timeout = timeout, .fed_at = now};
    return;
  }
  fed_at = std::min(fed_at, now);
  if (fed_at >= *ends_at()) return;
  running_->fed_at = std::max(running_->fed_at, fed_at);
  running_->timeout = timeout;
}

// A feed after the deadline is too late, even if the container has not been ended yet.
void ContainerTimer::feed(Instant at, Instant now) {
  at = std::min(at, now);
  if (!running_ || at >= *ends_at()) return;
  running_->fed_at = std::max(running_->fed_at, at);
}

bool ContainerTimer::stop(Instant now) {
  if (nowayout_ || over(now)) return false;
  running_.reset();
  return true;
}

std::optional<Instant> ContainerTimer::ends_at() const {
  if (!running_) return std::nullopt;
  return running_->fed_at + running_->timeout;
}

}  // namespace hapair::ccm
