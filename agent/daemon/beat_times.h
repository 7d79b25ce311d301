// The heartbeat intervals and round trips on each link, for the status and the history. No decision depends on them.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "agent/history/link_meter.h"
#include "ccm/base/time.h"
#include "ccm/wire/observation.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class BeatTimes {
 public:
  struct Channel {
    control::v1::Histogram round_trips;
    control::v1::Histogram intervals;
    history::LinkMeter meter;
  };
  struct Readings {
    std::array<history::LinkReading, ccm::kMaxRails> rails;
    std::array<history::LinkReading, ccm::kMaxNetworks> networks;
  };

  BeatTimes();
  void take(const ccm::ObservationLayout& seen);
  // Call after observations were missed, so that the gap does not count as an interval.
  void reset_intervals();
  // What each link has carried since the last call. Empty if ccmd has reported nothing meanwhile.
  std::optional<Readings> take_readings();
  [[nodiscard]] std::optional<Instant> last_heard() const;

  // `number` is as in ObservationLayout::channel.
  [[nodiscard]] const Channel& rail(std::size_t number) const { return rails_.at(number); }
  [[nodiscard]] const Channel& network(std::size_t number) const { return networks_.at(number); }

 private:
  std::array<Channel, ccm::kMaxRails> rails_;
  std::array<Channel, ccm::kMaxNetworks> networks_;
  std::optional<Instant> observed_until_;  // the newest observation since take_readings()
};

}  // namespace hapair::agent
