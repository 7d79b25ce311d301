// The recent failures of one pool on this node: when it may be tried again, and when they are forgotten.
#pragma once

#include <optional>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/wakeup.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PoolFailures {
 public:
  // Records a failure. The retry pause doubles if the previous failure has not expired.
  void record(Instant now, const EnginePolicy& policy, Duration failure_timeout);
  // Lets the partner try first, without counting a failure.
  void defer(Instant now, const EnginePolicy& policy) { retry_at_ = now + policy.first_retry; }
  // The pool is started again. Its next failure still continues the backoff.
  void unmark() { marked_ = false; }
  void clear() { *this = {}; }
  // Forgets expired failures. Returns true if that cleared marked().
  bool expire(Instant now);

  // The pool failed here, and has not been started here since.
  [[nodiscard]] bool marked() const { return marked_; }
  [[nodiscard]] Instant retry_at() const { return retry_at_; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  bool marked_ = false;
  Duration pause_{};
  Instant retry_at_;
  std::optional<Instant> expires_at_;
};

}  // namespace hapair::agent
