// The partner's order to stop every pool. Nothing that could lead to a start begins while one is pending.
#pragma once

#include <utility>

#include "ccm/wire/poison.h"

namespace hapair::agent {

class PoisonState {
 public:
  // Returns false for an order that is already known.
  bool receive(const ccm::PoisonOrder& order) {
    if (order == last_) return false;
    last_ = order;
    pending_ = true;
    return true;
  }
  // Returns true if the order was pending. If it arrives again, it is obeyed again.
  bool withdraw(const ccm::PoisonOrder& order) {
    if (order != last_) return false;
    last_ = {};
    return std::exchange(pending_, false);
  }
  void mark_obeyed() { pending_ = false; }

  [[nodiscard]] bool pending() const { return pending_; }
  [[nodiscard]] const ccm::PoisonOrder& order() const { return last_; }

 private:
  ccm::PoisonOrder last_;
  bool pending_ = false;
};

}  // namespace hapair::agent
