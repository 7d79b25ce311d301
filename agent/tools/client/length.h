#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::cli {

// How long "30s", "10m", "2h" or "1d" is, in microseconds.
std::optional<std::int64_t> parse_length_us(std::string_view text);

// The wall time that an age, a local time such as "14:30" or a date such as "2026-01-31 14:30" stands for. A time of
// day that is still to come means yesterday.
std::optional<std::int64_t> parse_since_us(const std::string& text, std::int64_t now_us);

}  // namespace hapair::cli
