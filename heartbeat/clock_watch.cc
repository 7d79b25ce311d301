#include "heartbeat/clock_watch.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace hapair::heartbeat {
namespace {

constexpr int kSlewShare = 10;
constexpr Duration kWallClockSet = std::chrono::milliseconds(20);  // in addition to the possible slew
constexpr Duration kSuspended = std::chrono::milliseconds(1);

}  // namespace

std::string_view text_of(ClockJump kind) {
  switch (kind) {
    case ClockJump::wall_clock_set:
      return "wall-clock-set";
    case ClockJump::suspended:
      return "suspended";
  }
  return "unknown";
}

std::vector<ClockJump> ClockWatch::take(const LocalSample& sample) {
  const LocalSample before = last_.value_or(sample);
  last_ = sample;
  std::vector<ClockJump> jumped;
  const auto note = [&](ClockJump kind, Duration by) {
    ClockJumps& jumps = jumps_.at(static_cast<std::size_t>(kind));
    jumps = {jumps.count + 1, sample.when, by};
    jumped.push_back(kind);
  };
  const Duration suspended = sample.suspended - before.suspended;
  if (suspended >= kSuspended) note(ClockJump::suspended, suspended);
  // The wall clock goes on during a suspension, as CLOCK_BOOTTIME does, and is slewed only while the machine runs.
  const Duration awake = std::max(sample.when - before.when - suspended, Duration{});
  const Duration set = sample.wall_ahead - before.wall_ahead;
  if (std::chrono::abs(set) > awake / kSlewShare + kWallClockSet) note(ClockJump::wall_clock_set, set);
  return jumped;
}

std::string sentence_of(ClockJump kind, const ClockJumps& jumps) {
  const double seconds = ms_of(std::chrono::abs(jumps.by)) / 1000;
  switch (kind) {
    case ClockJump::wall_clock_set:
      return fmt::format(
          "this node's wall clock was set {:.3f} s {}. This affects event timestamps, and --for time limits after a "
          "reboot, but not failure detection or takeover. If it was not intended, find the cause (chronyc tracking, "
          "the hypervisor's guest tools)",
          seconds, jumps.by.count() < 0 ? "back" : "forward");
    case ClockJump::suspended:
      return fmt::format(
          "this node was suspended for {:.3f} s. That time does not count against the partner, but the partner may "
          "have taken over this node's pools",
          seconds);
  }
  return {};
}

}  // namespace hapair::heartbeat
