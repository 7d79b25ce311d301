// Collects deadlines and keeps the earliest.
#pragma once

#include <optional>

#include "ccm/base/time.h"

namespace hapair::agent {

class Wakeup {
 public:
  explicit Wakeup(Instant last_step) : last_step_(last_step) {}

  // Adds a deadline that the step which handles it will clear.
  void at(std::optional<Instant> when) {
    if (when && (!earliest_ || *when < *earliest_)) earliest_ = when;
  }
  // Adds a deadline only if it is in the future. Use it for deadlines that stay set after they pass.
  void if_ahead(std::optional<Instant> when) {
    if (when && *when > last_step_) at(when);
  }

  [[nodiscard]] std::optional<Instant> earliest() const { return earliest_; }

 private:
  Instant last_step_;
  std::optional<Instant> earliest_;
};

}  // namespace hapair::agent
