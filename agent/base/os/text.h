// Small operations on text. They do not depend on the locale.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair {

inline std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n\v\f";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

inline std::string in_lower_case(std::string text) {
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

// Whether the text is not empty, and has only ASCII letters, digits and `others`.
inline bool letters_and(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || others.contains(c);
  });
}

// Nothing unless the whole text is a number that fits the type.
template <class Number>
std::optional<Number> parse_number(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Such as "1.5 GiB".
inline std::string bytes_text(std::uint64_t bytes) {
  constexpr std::string_view kPrefixes = "KMGTPE";
  std::size_t step = 0;
  for (; bytes >= std::uint64_t{1} << 20U; bytes >>= 10U) ++step;
  return std::to_string(bytes >> 10U) + "." + std::to_string(bytes % 1024 * 10 / 1024) + " " + kPrefixes[step] + "iB";
}

inline std::string whole_ms(Duration time) { return std::to_string(time / std::chrono::milliseconds(1)); }

}  // namespace hapair
