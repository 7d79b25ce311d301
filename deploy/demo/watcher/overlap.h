// Sums the time during which more than one node held resources of a pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::demo {

class Overlap {
 public:
  // `owners` is the number of nodes that hold part of the pool at `now`. An overlap counts until the first sample with
  // fewer than two.
  void sample(Instant now, std::size_t owners);

  // The total time with two owners, up to `now`.
  [[nodiscard]] Duration two_owners(Instant now) const;
  // One period with two owners. While it lasts, `to` is the time of the last sample.
  struct Interval {
    Instant from;
    Instant to;
  };
  [[nodiscard]] const std::vector<Interval>& intervals() const { return intervals_; }

 private:
  bool open_ = false;
  std::vector<Interval> intervals_;
};

}  // namespace hapair::demo
