// Measures the CPU time of the heartbeat thread, sampled every few seconds. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "ccm/base/time.h"

namespace hapair::ccm {

class BeatCost {
 public:
  static constexpr Duration kEvery = std::chrono::seconds(5);

  [[nodiscard]] bool due(Instant now) const { return now >= next_; }
  // `used`: the thread's CPU time since it started.
  void take(Instant now, Duration used);

  [[nodiscard]] Duration used() const { return used_; }
  // CPU use between the last two samples, in millionths of a core; 0 until there are two samples.
  [[nodiscard]] std::uint32_t share_ppm() const { return share_ppm_; }

 private:
  bool polled_ = false;
  Instant at_;
  Instant next_;
  Duration used_{};
  std::uint32_t share_ppm_ = 0;
};

// The calling thread's CPU time.
Duration own_processor_time();

}  // namespace hapair::ccm
