#pragma once

#include <chrono>

namespace hapair::agent {

struct FenceTiming {
  std::chrono::milliseconds wait{};    // from the start of a silence to the first device, without the tie-break
  std::chrono::milliseconds acting{};  // from then until the last device must have acted
  bool operator==(const FenceTiming&) const = default;
};

}  // namespace hapair::agent
