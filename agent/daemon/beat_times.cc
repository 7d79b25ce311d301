#include "agent/daemon/beat_times.h"

#include <algorithm>
#include <utility>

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
  const Duration round_trip(static_cast<Duration::rep>(seen.round_trip_ns));
  if (seen.round_trip_ns != 0) observe(round_trip, channel.round_trips);
  if (const auto last = channel.meter.last_heard()) observe(when - *last, channel.intervals);
  channel.meter.heard(when, round_trip);
}

}  // namespace

BeatTimes::BeatTimes() {
  const Channel empty{empty_histogram(kRoundTripBounds), empty_histogram(kIntervalBounds), {}};
  rails_.fill(empty);
  networks_.fill(empty);
}

void BeatTimes::take(const ccm::ObservationLayout& seen) {
  observed_until_ = instant_of_ns(seen.when_ns);
  const auto kind = static_cast<ccm::ObservationKind>(seen.kind);
  if (kind == ccm::ObservationKind::page && seen.channel < rails_.size()) note(seen, rails_.at(seen.channel));
  if (kind == ccm::ObservationKind::beat && seen.channel < networks_.size()) note(seen, networks_.at(seen.channel));
}

void BeatTimes::reset_intervals() {
  for (Channel& rail : rails_) rail.meter.interrupt();
  for (Channel& network : networks_) network.meter.interrupt();
}

std::optional<BeatTimes::Readings> BeatTimes::take_readings() {
  const std::optional<Instant> until = std::exchange(observed_until_, std::nullopt);
  if (!until) return std::nullopt;
  const auto take = [&until](Channel& channel) { return channel.meter.take(*until); };
  Readings readings;
  std::ranges::transform(rails_, readings.rails.begin(), take);
  std::ranges::transform(networks_, readings.networks.begin(), take);
  return readings;
}

std::optional<Instant> BeatTimes::last_heard() const {
  std::optional<Instant> last;
  for (const Channel& rail : rails_) last = std::max(last, rail.meter.last_heard());
  for (const Channel& network : networks_) last = std::max(last, network.meter.last_heard());
  return last;
}

}  // namespace hapair::agent
