#include "agent/history/near_misses.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace hapair::history {
namespace {

using namespace std::chrono_literals;

constexpr int kSlowFactor = 10;
constexpr Duration kSlowTrip = 10ms;  // scheduling alone causes shorter round trips
constexpr Duration kSeriousTrip = 100ms;
constexpr int kSlowReadings = 3;
constexpr Duration kBecomesUsual = 60s;
constexpr int kFewestLearned = 5;
constexpr int kMostLearned = 300;
constexpr int kMissedHeartbeats = 5;
constexpr Duration kRebootIsKnown = 2s;
constexpr Duration kSeparateMisses = 10s;
constexpr Duration kCountedFor = 1h;
constexpr Duration kRecent = 15min;
constexpr int kRepeated = 3;
constexpr Duration kLogCost = 10min;
constexpr int kLogBurst = 5;

double seconds_in(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

std::vector<NearMiss> NearMisses::take(Instant now, const LinkReading& reading, const LinkContext& context) {
  if (reading.ended_silence >= std::max(context.timeout / 4, kMissedHeartbeats * context.interval))
    ended_.push_back({.began = now - reading.ended_silence, .length = reading.ended_silence});
  follow_round_trips(now, reading);
  std::vector<NearMiss> logged;
  std::erase_if(ended_, [&](NearMiss miss) {
    if (now < miss.began + miss.length + kRebootIsKnown) return false;
    if (miss.began <= context.excused_until) return true;
    count(now, miss, context.timeout);
    if (may_log(now)) {
      miss.unlogged = std::exchange(unlogged_, 0);
      logged.push_back(miss);
    } else {
      ++unlogged_;
    }
    return true;
  });
  return logged;
}

void NearMisses::follow_round_trips(Instant now, const LinkReading& reading) {
  if (reading.trips == 0) return;
  const Duration mean = reading.trip_sum / reading.trips;
  const bool slow = learned_ >= kFewestLearned && mean >= std::max(kSlowFactor * usual_trip_, kSlowTrip);
  if (slow) {
    if (!slow_) slow_ = NearMiss{.kind = NearMiss::Kind::slow, .began = now - 1s, .usual_trip = usual_trip_};
    slow_->length = now - slow_->began;
    slow_->worst_trip = std::max(slow_->worst_trip, mean);
    ++slow_readings_;
    if (slow_->length < kBecomesUsual) return;
    learned_ = 0;
  }
  if (slow_ && slow_readings_ >= kSlowReadings) ended_.push_back(*slow_);
  slow_.reset();
  slow_readings_ = 0;
  learned_ = std::min(learned_ + 1, kMostLearned);
  usual_trip_ += (mean - usual_trip_) / learned_;
}

void NearMisses::count(Instant now, const NearMiss& miss, Duration timeout) {
  const bool serious =
      miss.kind == NearMiss::Kind::silent ? miss.length >= timeout / 2 : miss.worst_trip >= kSeriousTrip;
  if (!serious || (!serious_.empty() && now - serious_.back() < kSeparateMisses)) return;
  serious_.push_back(now);
  while (now - serious_.front() > kCountedFor) serious_.pop_front();
}

bool NearMisses::may_log(Instant now) {
  const Instant debt_until = std::max(log_debt_until_, now) + kLogCost;
  if (debt_until > now + kLogBurst * kLogCost) return false;
  log_debt_until_ = debt_until;
  return true;
}

int NearMisses::repeated(Instant now) const {
  const auto count = std::ranges::count_if(serious_, [now](Instant when) { return now - when <= kCountedFor; });
  return count >= kRepeated && now - serious_.back() <= kRecent ? static_cast<int>(count) : 0;
}

std::string near_miss_text(const std::string& link, const NearMiss& miss, Duration timeout) {
  const std::string text =
      miss.kind == NearMiss::Kind::silent
          ? fmt::format("{} was silent for {:.1f} s; a takeover can begin when all links are silent for {:.1f} s", link,
                        seconds_in(miss.length), seconds_in(timeout))
          : fmt::format("{} was slow for {:.0f} s: a round trip took up to {:.0f} ms, and usually takes {:.2f} ms",
                        link, seconds_in(miss.length), seconds_in(miss.worst_trip) * 1e3,
                        seconds_in(miss.usual_trip) * 1e3);
  return miss.unlogged == 0 ? text
                            : fmt::format("{}. Earlier near misses that were not logged: {}", text, miss.unlogged);
}

}  // namespace hapair::history
