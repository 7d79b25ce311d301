// Collects deadlines and keeps the earliest.
#pragma once

#include <optional>

#include "ccm/base/time.h"

namespace hapair::agent {

class Wakeup {
 public:
  explicit Wakeup(Instant last_step) : last_step_(last_step) {}

  // For a deadline that a step clears.
  void at(std::optional<Instant> when) {
    if (when && (!earliest_ || *when < *earliest_)) earliest_ = when;
  }
  // For a deadline that stays after it has passed.
  void if_ahead(std::optional<Instant> when) {
    if (when && *when > last_step_) at(when);
  }

  [[nodiscard]] std::optional<Instant> earliest() const { return earliest_; }

 private:
  Instant last_step_;
  std::optional<Instant> earliest_;
};

}  // namespace hapair::agent
