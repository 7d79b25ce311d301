#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace hapair::cli {

// How long "30s", "10m", "2h" or "1d" is, in microseconds.
std::optional<std::int64_t> parse_length_us(std::string_view text);

}  // namespace hapair::cli
