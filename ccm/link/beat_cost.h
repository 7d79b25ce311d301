// What the thread that beats costs: its processor time, looked at every few seconds. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "ccm/base/time.h"

namespace hapair::ccm {

class BeatCost {
 public:
  static constexpr Duration kEvery = std::chrono::seconds(5);

  [[nodiscard]] bool due(Instant now) const { return now >= next_; }
  // `used`: by the thread since its start.
  void take(Instant now, Duration used);

  [[nodiscard]] Duration used() const { return used_; }
  // Between the last two looks, in millionths of one core; 0: there was only one yet.
  [[nodiscard]] std::uint32_t share_ppm() const { return share_ppm_; }

 private:
  bool looked_ = false;
  Instant at_;
  Instant next_;
  Duration used_{};
  std::uint32_t share_ppm_ = 0;
};

// Of the thread that calls it.
Duration own_processor_time();

}  // namespace hapair::ccm
