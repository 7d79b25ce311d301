#include "agent/client/length.h"

#include <charconv>

namespace hapair::cli {

std::optional<std::int64_t> parse_length_us(std::string_view text) {
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  constexpr std::int64_t kMost = 100'000;
  if (error != std::errc{} || count < 0 || count > kMost) return std::nullopt;
  constexpr std::int64_t kSecondUs = 1'000'000;
  const std::string_view unit(end, static_cast<std::size_t>(text.data() + text.size() - end));
  if (unit == "s") return count * kSecondUs;
  if (unit == "m") return count * 60 * kSecondUs;
  if (unit == "h") return count * 3600 * kSecondUs;
  if (unit == "d") return count * 86400 * kSecondUs;
  return std::nullopt;
}

}  // namespace hapair::cli
