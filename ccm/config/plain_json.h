// Turns a configuration file as people write it into JSON with the same lines and columns.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::ccm {

inline constexpr int kMaxNesting = 64;
inline constexpr int kMaxValues = 200'000;

struct TextProblem {
  std::size_t at = 0;  // a byte offset
  std::string sentence;
};

// Blanks out # comments and trailing commas. Syntax errors are left to the parser.
std::expected<std::string, TextProblem> plain_json(std::string text);

// Parses a number that was written as a string, such as "8080" or "1.5".
std::optional<double> quoted_number(std::string_view text);
// Parses a time into milliseconds: "250", "250ms", "30s", "5 min", "1.5h".
std::optional<double> quoted_milliseconds(std::string_view text);

}  // namespace hapair::ccm
