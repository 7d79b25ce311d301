// Tracks the partner's order to stop every pool. While an order is pending, no pool is claimed or started.
#pragma once

#include <cstddef>
#include <cstdint>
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
    retried_stops_ = 0;
    return true;
  }
  // Returns true if the order was pending. If it arrives again, it is obeyed again.
  bool withdraw(const ccm::PoisonOrder& order) {
    if (order != last_) return false;
    last_ = {};
    return std::exchange(pending_, false);
  }
  void mark_stop_retried(std::size_t pool) { retried_stops_ |= 1U << pool; }
  void mark_obeyed() { pending_ = false; }

  [[nodiscard]] bool pending() const { return pending_; }
  // A failed stop is retried once for each order.
  [[nodiscard]] bool stop_retried(std::size_t pool) const { return (retried_stops_ >> pool & 1U) != 0; }
  [[nodiscard]] const ccm::PoisonOrder& order() const { return last_; }

 private:
  ccm::PoisonOrder last_;
  bool pending_ = false;
  std::uint32_t retried_stops_ = 0;
};

}  // namespace hapair::agent
