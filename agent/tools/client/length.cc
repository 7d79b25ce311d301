#include "agent/tools/client/length.h"

#include <algorithm>
#include <charconv>
#include <ctime>

namespace hapair::cli {

std::optional<std::int64_t> parse_length_us(std::string_view text) {
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  constexpr std::int64_t kMost = 100'000;
  if (error != std::errc{} || count < 0 || count > kMost) return std::nullopt;
  constexpr std::int64_t kSecondUs = 1'000'000;
  std::string_view unit(end, static_cast<std::size_t>(text.data() + text.size() - end));
  if (unit.starts_with(' ')) unit.remove_prefix(1);
  const auto is = [unit](std::initializer_list<std::string_view> names) { return std::ranges::count(names, unit) > 0; };
  if (is({"s", "sec", "second", "seconds"})) return count * kSecondUs;
  if (is({"m", "min", "minute", "minutes"})) return count * 60 * kSecondUs;
  if (is({"h", "hr", "hour", "hours"})) return count * 3600 * kSecondUs;
  if (is({"d", "day", "days"})) return count * 86400 * kSecondUs;
  return std::nullopt;
}

std::optional<std::int64_t> parse_since_us(const std::string& text, std::int64_t now_us) {
  constexpr std::int64_t kSecondUs = 1'000'000;
  if (const auto ago_us = parse_length_us(text)) return now_us - *ago_us;
  const std::time_t now = now_us / kSecondUs;
  for (const std::string_view format : {"%H:%M", "%H:%M:%S", "%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S"}) {
    std::tm time{};
    ::localtime_r(&now, &time);
    time.tm_hour = time.tm_min = time.tm_sec = 0;
    const char* end = ::strptime(text.c_str(), std::string(format).c_str(), &time);
    if (end == nullptr || *end != '\0') continue;
    const auto seconds_of = [](std::tm local) {
      local.tm_isdst = -1;
      return std::mktime(&local);
    };
    if (format.starts_with("%H") && seconds_of(time) > now) --time.tm_mday;
    return std::int64_t{seconds_of(time)} * kSecondUs;
  }
  return std::nullopt;
}

}  // namespace hapair::cli
