#include "agent/history/link_meter.h"

#include <algorithm>
#include <utility>

namespace hapair::history {

void LinkMeter::heard(Instant when, Duration round_trip) {
  if (last_heard_) reading_.ended_silence = std::max(reading_.ended_silence, when - *last_heard_);
  last_heard_ = when;
  if (round_trip == Duration{}) return;
  ++reading_.trips;
  reading_.trip_sum += round_trip;
  reading_.longest_trip = std::max(reading_.longest_trip, round_trip);
}

void LinkMeter::interrupt() {
  last_heard_.reset();
  listening_since_.reset();
}

LinkReading LinkMeter::take(Instant now) {
  if (!listening_since_) listening_since_ = now;
  reading_.silence = std::max(reading_.ended_silence, now - last_heard_.value_or(*listening_since_));
  return std::exchange(reading_, {});
}

}  // namespace hapair::history
