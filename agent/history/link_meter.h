// Sums up one link's heartbeats between two polls. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "ccm/base/time.h"

namespace hapair::history {

struct LinkReading {
  std::uint32_t trips = 0;  // the number of measured round trips
  Duration trip_sum{};
  Duration longest_trip{};
  Duration silence{};        // the longest, including one that still lasts
  Duration ended_silence{};  // the longest between two heartbeats
};

class LinkMeter {
 public:
  // `round_trip` is zero if none was measured.
  void heard(Instant when, Duration round_trip);
  // Call if heartbeats may have arrived unseen, so that the gap does not count as silence.
  void interrupt();
  // Returns what was heard since the last call. All heartbeats up to `now` have been reported.
  LinkReading take(Instant now);

  [[nodiscard]] std::optional<Instant> last_heard() const { return last_heard_; }

 private:
  LinkReading reading_;
  std::optional<Instant> last_heard_;
  std::optional<Instant> listening_since_;
};

}  // namespace hapair::history
