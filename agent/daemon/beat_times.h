// Histograms of the heartbeat intervals and round trips on each link. They are for display only.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "ccm/base/time.h"
#include "ccm/wire/observation.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class BeatTimes {
 public:
  struct Channel {
    control::v1::Histogram round_trips;
    control::v1::Histogram intervals;
    std::optional<Instant> last;
  };

  BeatTimes();
  void take(const ccm::ObservationLayout& seen);
  // Call after ccmd was unavailable, so that the gap does not count as an interval.
  void reset_intervals();

  // `number` is as in ObservationLayout::channel.
  [[nodiscard]] const Channel& rail(std::size_t number) const { return rails_.at(number); }
  [[nodiscard]] const Channel& network(std::size_t number) const { return networks_.at(number); }

 private:
  std::array<Channel, ccm::kMaxRails> rails_;
  std::array<Channel, ccm::kMaxNetworks> networks_;
};

}  // namespace hapair::agent
