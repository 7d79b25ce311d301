// How long a connection attempt may take. Short attempts reconnect soonest after a brief outage. After a series of
// timeouts they get longer, so that a partner with very slow firmware can still answer.
#pragma once

#include <algorithm>

#include "ccm/base/time.h"

namespace hapair::ccm::verbs {

class AttemptTimeout {
 public:
  explicit AttemptTimeout(Duration retry_timeout) : shortest_(kRetryTimeouts * retry_timeout) {}

  [[nodiscard]] Duration shortest() const { return shortest_; }
  [[nodiscard]] Duration longest() const { return shortest_ * (1 << kDoublings); }
  [[nodiscard]] Duration current() const { return shortest_ * (1 << std::max(timeouts_ - kShortAttempts, 0)); }
  void timed_out() { timeouts_ = std::min(timeouts_ + 1, kShortAttempts + kDoublings); }
  void answered() { timeouts_ = 0; }

 private:
  static constexpr int kRetryTimeouts = 10;
  static constexpr int kShortAttempts = 10;
  static constexpr int kDoublings = 3;

  Duration shortest_;
  int timeouts_ = 0;
};

}  // namespace hapair::ccm::verbs
