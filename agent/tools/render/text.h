// Text helpers that the commands share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace hapair::cli {

// The output style. The caller derives it from the terminal.
struct Style {
  bool colour = false;
  std::size_t width = 0;  // in columns; 0: lines are not wrapped
};

// Takes $TERM and $NO_COLOR; null if unset. An empty NO_COLOR counts as unset (no-color.org).
bool shows_colour(const char* term, const char* no_color);

enum class Tone : std::uint8_t { plain, good, caution, bad, dim };
std::string toned(std::string_view text, Tone tone, const Style& style);

inline constexpr std::int64_t kNsPerMs = 1'000'000;

// "850 ms", "12.3 s", "3 min 12 s", "4 h 5 min", "12 d 3 h".
std::string duration_text(std::int64_t ns);
// "2026-11-22 22:50:01.123" in UTC; `with_date` false: the time alone.
std::string wall_text(std::int64_t wall_us, bool with_date);

// `text` after `indent` columns, broken at spaces to `width`; further lines begin at the same column.
std::string wrapped(std::string_view text, std::size_t indent, std::size_t width);
// Pads with spaces, and never truncates.
std::string padded(std::string_view text, std::size_t columns);
// The display width, without color sequences.
std::size_t columns_of(std::string_view text);
// Truncates to `columns`, and resets any color.
std::string cut_to(std::string_view text, std::size_t columns);
std::string right_aligned(std::string_view text, std::size_t columns);

}  // namespace hapair::cli
