// Finds the times at which one link was much slower than usual, or silent for a good part of the timeout. Pure.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "agent/history/link_meter.h"

namespace hapair::history {

struct LinkContext {
  Duration timeout{};   // how long the partner may be silent before it is fenced
  Duration interval{};  // between the link's heartbeats
  // Nothing that began before this time counts. A reboot of the partner or a drill explains it.
  Instant excused_until{};
};

struct NearMiss {
  enum class Kind : std::uint8_t { silent, slow };
  Kind kind = Kind::silent;
  Instant began;
  Duration length{};
  Duration worst_trip{};  // of a slow link
  Duration usual_trip{};
  int unlogged = 0;  // the number of near misses that were left out before this one
};

class NearMisses {
 public:
  // Call about once a second. Returns those to log: up to five in a row, and then one in ten minutes.
  std::vector<NearMiss> take(Instant now, const LinkReading& reading, const LinkContext& context);
  // The number of serious near misses in the last hour, if there are three, and one is recent. Otherwise 0.
  [[nodiscard]] int repeated(Instant now) const;

 private:
  void follow_round_trips(Instant now, const LinkReading& reading);
  void count(Instant now, const NearMiss& miss, Duration timeout);
  bool may_log(Instant now);

  Duration usual_trip_{};
  int learned_ = 0;  // the number of readings in `usual_trip_`
  std::optional<NearMiss> slow_;
  int slow_readings_ = 0;
  std::vector<NearMiss> ended_;  // they wait until a reboot of the partner would be known
  std::deque<Instant> serious_;
  Instant log_debt_until_{};
  int unlogged_ = 0;
};

std::string near_miss_text(const std::string& link, const NearMiss& miss, Duration timeout);

}  // namespace hapair::history
