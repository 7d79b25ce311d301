// Detects that the wall clock was set or the machine was suspended. Both are only counted and logged. Decisions use
// CLOCK_BOOTTIME, which cannot be set and includes suspensions.
//
// Slewing changes a clock's rate by at most 10 % (adjtimex(2)), so a larger difference between two samples is a jump.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/time.h"
#include "heartbeat/local_health.h"

namespace hapair::heartbeat {

enum class ClockJump : std::uint8_t { wall_clock_set, suspended };
inline constexpr std::size_t kClockJumps = 2;
std::string_view text_of(ClockJump kind);

struct ClockJumps {
  std::uint64_t count = 0;
  // When the last jump was noticed.
  Instant seen;
  Duration by{};  // negative if the clock was set back
};

class ClockWatch {
 public:
  // Returns the jumps since the last sample. The first sample only sets the baseline.
  std::vector<ClockJump> take(const LocalSample& sample);
  [[nodiscard]] const ClockJumps& jumps(ClockJump kind) const { return jumps_.at(static_cast<std::size_t>(kind)); }

 private:
  std::optional<LocalSample> last_;
  std::array<ClockJumps, kClockJumps> jumps_{};
};

// The event text for the last jump of that kind.
std::string sentence_of(ClockJump kind, const ClockJumps& jumps);

}  // namespace hapair::heartbeat
