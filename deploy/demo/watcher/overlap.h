// Sums the time during which more than one node held resources of a pool. Pure.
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

  // Up to `now`.
  [[nodiscard]] Duration two_owners(Instant now) const;
  // Each interval's begin and end; the last one may still be open: then its end is the last sample.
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
