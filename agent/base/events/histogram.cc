#include "agent/base/events/histogram.h"

#include <algorithm>

namespace hapair::agent {

control::v1::Histogram empty_histogram(std::span<const std::uint64_t> bounds_ns) {
  control::v1::Histogram histogram;
  for (const std::uint64_t bound : bounds_ns) histogram.add_bounds_ns(bound);
  histogram.mutable_counts()->Resize(static_cast<int>(bounds_ns.size()) + 1, 0);
  return histogram;
}

void observe(Duration took, control::v1::Histogram& histogram) {
  const auto ns = static_cast<std::uint64_t>(std::max<Duration::rep>(took.count(), 0));
  const auto& bounds = histogram.bounds_ns();
  const auto range = static_cast<int>(std::lower_bound(bounds.begin(), bounds.end(), ns) - bounds.begin());
  histogram.set_counts(range, histogram.counts(range) + 1);
  histogram.set_sum_ns(histogram.sum_ns() + ns);
}

}  // namespace hapair::agent
