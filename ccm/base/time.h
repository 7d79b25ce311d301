// Time is CLOCK_BOOTTIME everywhere. CLOCK_MONOTONIC stops during suspend, but a lease must go on aging.
#pragma once

#include <chrono>
#include <cstdint>

namespace hapair {

using Duration = std::chrono::nanoseconds;

// The std::chrono clock for CLOCK_BOOTTIME. It has no now(): take the time as an argument, or from `Clock`.
struct BootTime {
  using rep = Duration::rep;
  using period = Duration::period;
  using duration = Duration;
  using time_point = std::chrono::time_point<BootTime>;
  static constexpr bool is_steady = true;
};
using Instant = BootTime::time_point;

inline Instant instant_of_ns(std::int64_t ns) { return Instant(Duration(ns)); }
inline std::int64_t ns_of(Instant t) { return t.time_since_epoch().count(); }
inline double ms_of(Duration d) { return std::chrono::duration<double, std::milli>(d).count(); }

// The source of time: the kernel in the daemons, virtual time in the simulator.
class Clock {
 public:
  [[nodiscard]] virtual Instant now() const = 0;  // CLOCK_BOOTTIME
  // Microseconds since 1970, for display and for times that must survive a reboot.
  [[nodiscard]] virtual std::int64_t wall_us() const = 0;

 protected:
  ~Clock() = default;
};

class SystemClock final : public Clock {
 public:
  [[nodiscard]] Instant now() const override;
  [[nodiscard]] std::int64_t wall_us() const override;
};

}  // namespace hapair
