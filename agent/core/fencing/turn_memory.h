// Keeps this node's turns in place when hapaird or ccmd restarts during a split. This node then sees a new silence,
// but the partner still counts from the first one.
#pragma once

#include <optional>

#include "agent/core/model/fence_timing.h"

namespace hapair::agent {

class TurnMemory {
 public:
  // Takes over what the previous hapaird saved.
  void restore(const std::optional<SplitTerms>& saved) {
    terms_ = saved;
    interrupt();
  }
  // This node cannot watch its partner at the moment.
  void interrupt() { interrupted_ = terms_.has_value(); }
  // `terms` is empty unless the nodes take turns. Returns true if it must be saved.
  bool follow(const std::optional<SplitTerms>& terms) {
    if (terms == terms_) return false;
    terms_ = terms;
    interrupted_ &= terms.has_value();
    return true;
  }

  // The terms of a split that this node has not watched throughout. They take precedence over what it sees now.
  [[nodiscard]] std::optional<SplitTerms> kept() const { return interrupted_ ? terms_ : std::nullopt; }

 private:
  std::optional<SplitTerms> terms_;
  bool interrupted_ = false;
};

}  // namespace hapair::agent
