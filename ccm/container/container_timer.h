// The timer of a container's watchdog. It does no I/O and reads no clock.
#pragma once

#include <optional>

#include "ccm/base/time.h"

namespace hapair::ccm {

class ContainerTimer {
 public:
  // With `nowayout`, the timer cannot be stopped once it has started.
  explicit ContainerTimer(bool nowayout) : nowayout_(nowayout) {}

  // Starts the timer from `now`, or changes the timeout of a running one that was fed at `fed_at`. Expiry is final.
  void start(Duration timeout, Instant fed_at, Instant now);
  // Records a feed at time `at`. A future time counts as `now`, and a time before the last feed is ignored.
  void feed(Instant at, Instant now);
  // Returns false if the timer has expired or `nowayout` is set.
  bool stop(Instant now);

  [[nodiscard]] std::optional<Instant> ends_at() const;
  [[nodiscard]] bool over(Instant now) const { return ends_at() && now >= *ends_at(); }
  [[nodiscard]] bool can_stop() const { return !nowayout_; }

 private:
  struct Running {
    Duration timeout{};
    Instant fed_at;
  };

  bool nowayout_;
  std::optional<Running> running_;
};

}  // namespace hapair::ccm
