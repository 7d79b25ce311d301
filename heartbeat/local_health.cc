#include "heartbeat/local_health.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "heartbeat/timeout_factor.h"

namespace hapair::heartbeat {
namespace {

constexpr Duration kStays = std::chrono::seconds(5);
constexpr Duration kSuspended = std::chrono::milliseconds(1);
constexpr Duration kWindow = std::chrono::milliseconds(500);  // the shortest span for steal and pressure ratios

// A measurement of at least `from` multiplies the timeouts by `factor`.
struct Degree {
  double from;
  int factor;
};
using Degrees = std::array<Degree, 2>;
constexpr Degrees kLateFloors{{{1.0, 2}, {3.0, kMaxTimeoutFactor}}};  // in multiples of the shortest heartbeat timeout
constexpr Degrees kStolenShare{{{0.2, 2}, {0.5, kMaxTimeoutFactor}}};
// Uses PSI's "full": with only "some" tasks waiting, a machine is merely busy.
constexpr Degrees kMemoryShare{{{0.1, 2}, {0.4, kMaxTimeoutFactor}}};
constexpr Degrees kIoShare{{{0.5, 2}, {0.9, kMaxTimeoutFactor}}};
constexpr int kAfterSuspension = kMaxTimeoutFactor;
constexpr double kMuchWorse = 4;

int factor_of(const Degrees& degrees, double value) {
  int factor = 1;
  for (const Degree& degree : degrees) {
    if (value >= degree.from) factor = degree.factor;
  }
  return factor;
}

template <class T>
double risen(const std::optional<T>& before, const std::optional<T>& now) {
  if (!before || !now || *now < *before) return 0;
  if constexpr (std::is_same_v<T, Duration>) {
    return static_cast<double>((*now - *before).count());
  } else {
    return static_cast<double>(*now - *before);
  }
}

}  // namespace

std::string_view text_of(StrainCause cause) {
  switch (cause) {
    case StrainCause::none:
      return "none";
    case StrainCause::suspended:
      return "suspended";
    case StrainCause::late:
      return "late";
    case StrainCause::stolen:
      return "stolen";
    case StrainCause::memory:
      return "memory";
    case StrainCause::io:
      return "io";
  }
  return "unknown";
}

bool LocalHealth::Episode::update(Instant now, Strain measured) {
  if (measured.factor < strain.factor && now - shown_last < kStays) return false;
  shown_last = now;
  if (measured.factor == strain.factor && (measured.factor == 1 || measured.extent < kMuchWorse * strain.extent))
    return false;
  strain = std::move(measured);
  return true;
}

LocalHealth::Measured LocalHealth::judge(const LocalSample& sample) const {
  Measured measured;
  const auto consider = [&measured](StrainCause cause, int factor, double extent, std::string fact) {
    Strain& worst = cause == StrainCause::io ? measured.io : measured.other;
    if (factor > worst.factor || (factor == worst.factor && factor > 1 && extent > worst.extent)) {
      worst = {cause, factor, extent, std::move(fact)};
    }
  };
  const auto consider_by = [&](StrainCause cause, const Degrees& degrees, double value, std::string fact) {
    consider(cause, factor_of(degrees, value), value / degrees.front().from, std::move(fact));
  };
  const Duration suspended = sample.suspended - last_->suspended;
  if (suspended >= kSuspended) {
    consider(StrainCause::suspended, kAfterSuspension, ms_of(suspended) / ms_of(kSuspended),
             fmt::format("suspension of {:.3f} s", ms_of(suspended) / 1000));
  }
  if (floor_.count() > 0) {
    const double floors = static_cast<double>(sample.latest.count()) / static_cast<double>(floor_.count());
    consider_by(StrainCause::late, kLateFloors, floors,
                fmt::format("scheduling delay of {:.1f} ms", ms_of(sample.latest)));
  }
  const Duration passed = sample.when - last_->when;
  if (passed < kWindow) return measured;
  const double ticks = risen(last_->all_ticks, sample.all_ticks);
  const double stolen = ticks > 0 ? risen(last_->stolen_ticks, sample.stolen_ticks) / ticks : 0;
  const auto share = [&](const std::optional<Duration>& before, const std::optional<Duration>& now) {
    return risen(before, now) / static_cast<double>(passed.count());
  };
  const auto of_the_last = [&](double part) {
    return fmt::format("{:.0f} % of the last {:.1f} s", 100 * part, ms_of(passed) / 1000);
  };
  const double memory = share(last_->memory_waits, sample.memory_waits);
  const double io = share(last_->io_waits, sample.io_waits);
  consider_by(StrainCause::stolen, kStolenShare, stolen, "CPU steal during " + of_the_last(stolen));
  consider_by(StrainCause::memory, kMemoryShare, memory, "memory pressure during " + of_the_last(memory));
  consider_by(StrainCause::io, kIoShare, io, "I/O pressure during " + of_the_last(io));
  return measured;
}

std::optional<Strain> LocalHealth::take(const LocalSample& sample) {
  if (!last_) {
    last_ = sample;
    return std::nullopt;
  }
  Measured measured = judge(sample);
  latest_ = std::max(latest_, sample.latest);
  if (sample.when - last_->when >= kWindow) {
    last_ = sample;
  } else {
    last_->suspended = sample.suspended;
  }
  const bool io_changed = io_.update(sample.when, std::move(measured.io));
  const bool other_changed = other_.update(sample.when, std::move(measured.other));
  const bool only_io = other_.strain.factor == 1;
  const int factor = std::max(io_.strain.factor, other_.strain.factor);
  if (!other_changed && !(io_changed && only_io) && factor == strain_.factor) return std::nullopt;
  strain_ = only_io ? io_.strain : other_.strain;
  strain_.factor = factor;
  strain_.latest = std::exchange(latest_, Duration{});
  return strain_;
}

}  // namespace hapair::heartbeat
