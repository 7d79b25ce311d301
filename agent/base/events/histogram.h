#pragma once

#include <cstdint>
#include <span>

#include "ccm/base/time.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// `bounds_ns` is ascending.
control::v1::Histogram empty_histogram(std::span<const std::uint64_t> bounds_ns);
// A negative duration counts as zero.
void observe(Duration took, control::v1::Histogram& histogram);

}  // namespace hapair::agent
