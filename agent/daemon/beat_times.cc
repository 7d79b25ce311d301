#include "agent/daemon/beat_times.h"

#include "agent/base/events/histogram.h"

namespace hapair::agent {
namespace {

constexpr std::uint64_t kUs = 1'000;
constexpr std::uint64_t kMs = 1'000 * kUs;
// The buckets range from a few microseconds for an RDMA adapter to two intervals of a mailbox disk.
constexpr std::array<std::uint64_t, 15> kRoundTripBounds{5 * kUs,   10 * kUs,  25 * kUs,  50 * kUs,   100 * kUs,
                                                         250 * kUs, 500 * kUs, 1 * kMs,   2500 * kUs, 5 * kMs,
                                                         10 * kMs,  25 * kMs,  100 * kMs, 250 * kMs,  1'000 * kMs};
// The buckets are finest around the usual intervals (10, 20 and 100 ms) and a minimum timeout of 30 ms.
constexpr std::array<std::uint64_t, 14> kIntervalBounds{5 * kMs,   8 * kMs,   11 * kMs,    15 * kMs,   19 * kMs,
                                                        21 * kMs,  30 * kMs,  50 * kMs,    90 * kMs,   110 * kMs,
                                                        200 * kMs, 500 * kMs, 1'000 * kMs, 5'000 * kMs};

void note(const ccm::ObservationLayout& seen, BeatTimes::Channel& channel) {
  const Instant when = instant_of_ns(seen.when_ns);
  if (seen.round_trip_ns != 0) observe(Duration(static_cast<Duration::rep>(seen.round_trip_ns)), channel.round_trips);
  if (channel.last) observe(when - *channel.last, channel.intervals);
  channel.last = when;
}

}  // namespace

BeatTimes::BeatTimes() {
  const Channel empty{empty_histogram(kRoundTripBounds), empty_histogram(kIntervalBounds), {}};
  rails_.fill(empty);
  networks_.fill(empty);
}

void BeatTimes::take(const ccm::ObservationLayout& seen) {
  const auto kind = static_cast<ccm::ObservationKind>(seen.kind);
  if (kind == ccm::ObservationKind::page && seen.channel < rails_.size()) note(seen, rails_.at(seen.channel));
  if (kind == ccm::ObservationKind::beat && seen.channel < networks_.size()) note(seen, networks_.at(seen.channel));
}

void BeatTimes::reset_intervals() {
  for (Channel& rail : rails_) rail.last.reset();
  for (Channel& network : networks_) network.last.reset();
}

}  // namespace hapair::agent
