#include "ccm/link/beat_cost.h"

#include <algorithm>
#include <ctime>

namespace hapair::ccm {

void BeatCost::take(Instant now, Duration used) {
  constexpr std::int64_t kMillion = 1'000'000;
  const std::int64_t passed_us = (now - at_) / std::chrono::microseconds(1);
  if (polled_ && passed_us > 0) {
    const std::int64_t used_ns = std::max<Duration::rep>((used - used_).count(), 0);
    share_ppm_ = static_cast<std::uint32_t>(std::min(used_ns * 1000 / passed_us, kMillion));
  }
  polled_ = true;
  at_ = now;
  next_ = now + kEvery;
  used_ = used;
}

Duration own_processor_time() {
  timespec time{};
  (void)::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

}  // namespace hapair::ccm
