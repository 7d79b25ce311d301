#include "heartbeat/detector.h"

#include <algorithm>
#include <cmath>

namespace hapair::heartbeat {

namespace {

constexpr Duration kFlapsWithin = std::chrono::minutes(1);
constexpr int kFlapsAllowed = 2;
constexpr std::uint64_t kMostLost = 1'000'000;  // caps the losses per arrival, so that their sum cannot overflow

}  // namespace

std::string_view text_of(LimitReason reason) {
  switch (reason) {
    case LimitReason::floor:
      return "floor";
    case LimitReason::learnt:
      return "learnt";
    case LimitReason::losses:
      return "losses";
    case LimitReason::ceiling:
      return "ceiling";
    case LimitReason::widened:
      return "widened";
    case LimitReason::flapped:
      return "flapped";
  }
  return "unknown";
}

Duration Detector::undamped_limit() const { return std::max(limit_, std::min(factor_ * limit_, limits_.ceiling)); }

Duration Detector::limit() const {
  const bool flaps = flaps_ > kFlapsAllowed && last_poll_ - last_flap_ < kFlapsWithin;
  const Duration damped = flaps ? longest_flap_ + longest_flap_ / 2 : Duration{};
  return std::max(undamped_limit(), std::min(damped, limits_.ceiling));
}

LimitReason Detector::limit_reason() const {
  if (limit() > undamped_limit()) return LimitReason::flapped;
  if (limit() > limit_) return LimitReason::widened;
  if (limit_ <= limits_.floor) return LimitReason::floor;
  if (limit_ >= limits_.ceiling) return LimitReason::ceiling;
  return by_losses_ ? LimitReason::losses : LimitReason::learnt;
}

void Detector::look(Instant now, bool moved, std::uint64_t lost) {
  if (!watching_) {
    watching_ = true;
    last_poll_ = now;
    last_moved_ = now;
    silence_ = Duration{};
    return;
  }
  const Duration since = std::max(now - last_poll_, Duration{});
  const Duration attested = std::min(since, 2 * limits_.look);
  if (since > attested) ++forgiven_;
  last_poll_ = std::max(last_poll_, now);
  silence_ += attested;
  if (!moved) return;
  // A silence above the ceiling was an outage, not jitter.
  if (silence_ <= limits_.ceiling) {
    // Compare with the undamped limit, so that continued flapping keeps the damping active.
    if (silence_ >= undamped_limit()) note_flap(now, silence_);
    learn({silence_, static_cast<std::uint32_t>(std::min(lost, kMostLost))});
  }
  silence_ = Duration{};
  last_moved_ = now;
}

void Detector::note_flap(Instant now, Duration silence) {
  const bool goes_on = flaps_ > 0 && now - last_flap_ < kFlapsWithin;
  flaps_ = goes_on ? flaps_ + 1 : 1;
  longest_flap_ = goes_on ? std::max(longest_flap_, silence) : silence;
  last_flap_ = now;
}

void Detector::learn(const Arrival& arrival) {
  const bool learnt = count_ == kWindow && window_[next_] == arrival;  // the window is unchanged
  window_[next_] = arrival;
  next_ = (next_ + 1) % kWindow;
  count_ = std::min(count_ + 1, kWindow);
  if (learnt) return;

  Duration sum{};
  for (std::size_t i = 0; i < count_; ++i) sum += window_[i].after;
  mean_ = sum / static_cast<Duration::rep>(count_);
  const Duration jitter = for_jitter();
  const Duration losses = for_losses();
  by_losses_ = losses > jitter;
  limit_ = std::clamp(std::max(jitter, losses), limits_.floor, std::max(limits_.floor, limits_.ceiling));
}

Duration Detector::for_jitter() const {
  double squares = 0;
  for (std::size_t i = 0; i < count_; ++i) {
    const double off = static_cast<double>((window_[i].after - mean_).count());
    squares += off * off;
  }
  const double deviation = std::sqrt(squares / static_cast<double>(count_));
  constexpr double kMargin = 6.0;
  return mean_ + Duration(static_cast<Duration::rep>(kMargin * deviation));
}

Duration Detector::for_losses() const {
  std::uint64_t lost = 0;
  for (std::size_t i = 0; i < count_; ++i) lost += window_[i].lost;
  if (lost == 0) return {};
  // Laplace's rule of succession keeps a small sample from giving 0 or 1.
  const double share = static_cast<double>(lost + 1) / static_cast<double>(count_ + lost + 2);
  constexpr double kNines = 9.0;
  const double in_a_row = kNines / -std::log10(share);
  const double most = static_cast<double>(std::max(limits_.ceiling, limits_.floor).count());
  return limits_.floor +
         Duration(static_cast<Duration::rep>(std::min(in_a_row * static_cast<double>(limits_.look.count()), most)));
}

void Detector::reset() { begin(limits_); }

void Detector::begin(const DetectorLimits& limits) {
  Detector fresh(limits);
  fresh.factor_ = factor_;
  fresh.flaps_ = flaps_;
  fresh.longest_flap_ = longest_flap_;
  fresh.last_flap_ = last_flap_;
  *this = fresh;
}

double Detector::suspicion() const {
  if (!watching_ || limit().count() == 0) return 0;
  return static_cast<double>(silence_.count()) / static_cast<double>(limit().count());
}

}  // namespace hapair::heartbeat
