// Detects that this node is overloaded, so that missing heartbeats may be its own fault: it was suspended, ran late,
// lost CPU time to its hypervisor, or stalled on memory or disks. Its timeouts are then multiplied, up to the ceiling
// (docs/concepts.md). The idea is from Dadgar, Phillips, Currey: Lifeguard: Local Health Awareness for More Accurate
// Failure Detection, DSN-W 2018.
//
// An overload stays active for five seconds after its last sample. A new overload with the same timeout factor is
// reported only if it is four times as bad. I/O pressure is named as the cause only while there is no other,
// because it is the only one that cannot hide the partner's heartbeats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair::heartbeat {

// Measurements from the kernel and this node's loops. All but `when`, `wall_ahead` and `latest` are running totals.
// Those that the kernel does not provide are empty.
struct LocalSample {
  Instant when;
  Duration suspended{};                       // CLOCK_BOOTTIME less CLOCK_MONOTONIC
  Duration wall_ahead{};                      // the wall clock less CLOCK_BOOTTIME
  Duration latest{};                          // the longest delay of a poll or heartbeat since the last sample
  std::optional<Duration> memory_waits;       // time in which all non-idle tasks waited for memory (PSI "full")
  std::optional<Duration> io_waits;           // likewise for I/O
  std::optional<std::uint64_t> stolen_ticks;  // CPU steal; like `all_ticks`, summed over all processors
  std::optional<std::uint64_t> all_ticks;
};

enum class StrainCause : std::uint8_t { none, suspended, late, stolen, memory, io };
std::string_view text_of(StrainCause cause);

struct Strain {
  StrainCause cause = StrainCause::none;
  int factor = 1;     // multiplies the timeouts
  double extent = 0;  // the measurement, as a multiple of its lowest threshold
  std::string fact;   // "memory pressure during 43 % of the last 1.0 s"
  Duration latest{};  // the longest delay of a poll or heartbeat since the last report
};

class LocalHealth {
 public:
  // `floor`: the shortest heartbeat timeout. A longer local delay counts as overload.
  explicit LocalHealth(Duration floor) : floor_(floor) {}

  // Returns the overload if it has risen, fallen or become much worse. The first sample only sets the baseline.
  std::optional<Strain> take(const LocalSample& sample);
  [[nodiscard]] const Strain& strain() const { return strain_; }

 private:
  struct Episode {
    Strain strain;
    Instant shown_last;

    // Returns whether `strain` has changed.
    bool update(Instant now, Strain measured);
  };
  struct Measured {
    Strain io;
    Strain other;
  };

  [[nodiscard]] Measured judge(const LocalSample& sample) const;

  Duration floor_;
  std::optional<LocalSample> last_;
  Strain strain_;
  Duration latest_{};
  Episode io_;
  Episode other_;
};

}  // namespace hapair::heartbeat
