// Asks systemd about a timer and its schedule.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::job {

inline constexpr std::string_view kDropInName = "50-hapair-job.conf";

// Runs programs until a deadline, so that a busy systemd cannot fail the pool's action.
class TimedCalls {
 public:
  explicit TimedCalls(std::chrono::milliseconds limit) : end_(std::chrono::steady_clock::now() + limit) {}
  // The output. Nothing if the program fails, or the time is over.
  [[nodiscard]] std::optional<std::string> run(std::vector<std::string> words) const;

 private:
  std::chrono::steady_clock::time_point end_;
};

struct TimerFacts {
  bool loaded = false;
  bool active = false;
  bool enabled = false;
  std::string service{};
  std::vector<std::string> calendars{};  // the values of OnCalendar=
  std::vector<std::string> periods{};    // of OnUnitActiveSec= and OnUnitInactiveSec=
  std::vector<std::string> delays{};     // of AccuracySec= and RandomizedDelaySec=
};
std::optional<TimerFacts> ask_timer(const TimedCalls& calls, const std::string& timer);
// Whether systemd has loaded hapair's drop-in for the service.
std::optional<bool> has_drop_in(const TimedCalls& calls, const std::string& service);

// In seconds since 1970.
struct Schedule {
  static constexpr std::int64_t kNever = INT64_MAX;
  std::int64_t next_s = kNever;     // when the timer elapses next
  std::int64_t overdue_s = kNever;  // when it has elapsed twice, with its longest delay
};
std::optional<Schedule> schedule_after(const TimedCalls& calls, const TimerFacts& timer, std::int64_t time_s);

}  // namespace hapair::job
