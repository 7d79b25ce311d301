#include "agent/types/job/job_timer.h"

#include <algorithm>
#include <ctime>
#include <numeric>

#include "agent/base/os/text.h"
#include "agent/types/files/child.h"
#include "agent/types/files/settings.h"

namespace hapair::job {
namespace {

// Takes "{ OnCalendar=*-*-* 00:00:00 ; next_elapse=... }".
std::string trigger_in(const std::string& value) {
  const std::size_t begin = value.find('=') + 1;
  return value.substr(begin, value.find(" ; ") - begin);
}

// systemd-analyze prints each span as "us: 60000000" in the C locale.
std::optional<std::vector<std::int64_t>> seconds_of(const TimedCalls& calls, std::vector<std::string> spans) {
  const std::size_t count = spans.size();
  if (count == 0) return std::vector<std::int64_t>();
  spans.insert(spans.begin(), {"env", "LC_ALL=C", "systemd-analyze", "timespan", "--"});
  std::vector<std::int64_t> seconds;
  for (const std::string& line : files::split_trimmed(calls.run(spans).value_or(""), "\n")) {
    const auto us = line.starts_with("us: ") ? parse_number<std::uint64_t>(line.substr(4)) : std::nullopt;
    if (us) seconds.push_back(static_cast<std::int64_t>(*us / 1'000'000));
  }
  return seconds.size() == count ? std::optional(seconds) : std::nullopt;
}

// Each time has one line that ends in UTC, whatever the node's time zone. The line of an expression may do so too.
std::optional<std::vector<std::int64_t>> elapses_of(const TimedCalls& calls, std::vector<std::string> calendars,
                                                    std::int64_t after_s) {
  std::vector<std::int64_t> times;
  if (calendars.empty()) return times;
  calendars.insert(calendars.begin(),
                   {"systemd-analyze", "calendar", "--iterations=2", "--base-time=@" + std::to_string(after_s), "--"});
  const auto said = calls.run(calendars);
  if (!said) return std::nullopt;
  for (const std::string& line : files::split_trimmed(*said, "\n")) {
    std::tm parts{};
    if (!line.contains("form: ") && ::strptime(line.c_str() + line.find(": ") + 1, " %a %F %T UTC", &parts) != nullptr)
      times.push_back(::timegm(&parts));
  }
  return times;
}

}  // namespace

std::optional<std::string> TimedCalls::run(std::vector<std::string> words) const {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end_ - std::chrono::steady_clock::now());
  if (left.count() <= 0) return std::nullopt;
  files::Child child(std::move(words));
  if (!child.ends_within(left)) return std::nullopt;
  auto said = child.wait();
  return said ? std::optional(std::move(*said)) : std::nullopt;
}

std::optional<TimerFacts> ask_timer(const TimedCalls& calls, const std::string& timer) {
  constexpr const char* kProperties =
      "--property=LoadState,ActiveState,UnitFileState,Unit,TimersCalendar,TimersMonotonic,AccuracyUSec,"
      "RandomizedDelayUSec";
  const auto shown = calls.run({"systemctl", "show", kProperties, "--", timer});
  if (!shown) return std::nullopt;
  TimerFacts facts;
  for (const std::string& line : files::split_trimmed(*shown, "\n")) {
    const std::string name = line.substr(0, line.find('='));
    const std::string value = line.substr(line.find('=') + 1);
    if (name == "LoadState") facts.loaded = value == "loaded";
    if (name == "ActiveState") facts.active = value == "active";
    if (name == "UnitFileState") facts.enabled = value == "enabled";
    if (name == "Unit") facts.service = value;
    if (name == "TimersCalendar") facts.calendars.push_back(trigger_in(value));
    if (name == "TimersMonotonic" && value.starts_with("{ OnUnit")) facts.periods.push_back(trigger_in(value));
    if (name == "AccuracyUSec" || name == "RandomizedDelayUSec") facts.delays.push_back(value);
  }
  return facts;
}

std::optional<bool> has_drop_in(const TimedCalls& calls, const std::string& service) {
  const auto shown = calls.run({"systemctl", "show", "--property=DropInPaths", "--", service});
  return shown ? std::optional(shown->contains(kDropInName)) : std::nullopt;
}

std::optional<Schedule> schedule_after(const TimedCalls& calls, const TimerFacts& timer, std::int64_t time_s) {
  auto times = elapses_of(calls, timer.calendars, time_s);
  const auto periods = seconds_of(calls, timer.periods);
  const auto delays = seconds_of(calls, timer.delays);
  if (!times || !periods || !delays) return std::nullopt;
  for (const std::int64_t period : *periods) times->insert(times->end(), {time_s + period, time_s + (2 * period)});
  std::ranges::sort(*times);
  times->erase(std::ranges::unique(*times).begin(), times->end());
  Schedule schedule;
  if (!times->empty()) schedule.next_s = times->front();
  if (times->size() > 1) schedule.overdue_s = std::accumulate(delays->begin(), delays->end(), times->at(1));
  return schedule;
}

}  // namespace hapair::job
