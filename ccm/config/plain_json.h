// Turns a configuration file as people write it into JSON with the same lines and columns.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::ccm {

inline constexpr int kMaxNesting = 64;
// What ends a line comment for the JSON parser.
inline constexpr std::string_view kCommentEnds{"\n\r\0", 3};

struct TextProblem {
  std::size_t at = 0;  // a byte offset
  std::string sentence;
};

// The offset after the string or comment that begins at `at`; `at` itself if none does.
std::size_t end_of_text(std::string_view text, std::size_t at);

// Blanks out # comments and trailing commas. Syntax errors are left to the parser.
std::expected<std::string, TextProblem> plain_json(std::string text);

// Parses a number that was written as a string, such as "8080" or "1.5".
std::optional<double> quoted_number(std::string_view text);
// Parses a time into milliseconds: "250", "250ms", "30s", "5 min", "1.5h".
std::optional<double> quoted_milliseconds(std::string_view text);

}  // namespace hapair::ccm
