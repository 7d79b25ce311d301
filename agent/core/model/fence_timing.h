// When a node may fence a partner that may be about to fence it too.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include "ccm/base/time.h"

namespace hapair::agent {

struct FenceTiming {
  std::chrono::milliseconds wait{};    // from the start of a silence to the first device, without the tie-break
  std::chrono::milliseconds acting{};  // from then until the last device must have acted
  bool operator==(const FenceTiming&) const = default;
};

// A round may start only this long into a turn. That leaves room for the default three attempts.
inline constexpr Duration kRoundWindow = std::chrono::milliseconds(4500);

// This node's turns in one silence. The partner's turns lie between them.
struct Turns {
  Instant first;
  Duration length{};
  Duration period{};

  // The first time from `now` on that is at most `window` into a turn. A time before the first turn counts too.
  [[nodiscard]] Instant next(Instant now, Duration window) const {
    return now <= start(now) + window ? now : start(now) + period;
  }
  // The end of the turn that contains `now`.
  [[nodiscard]] Instant end(Instant now) const { return start(now) + length; }

 private:
  [[nodiscard]] Instant start(Instant now) const { return now < first ? first : now - (now - first) % period; }
};

// Digests that identify the BMCs or outlets of a node's first fence devices. 0: no device.
inline constexpr unsigned kFenceTargetBits = 23;
using FenceTargets = std::array<std::uint32_t, 2>;

}  // namespace hapair::agent
