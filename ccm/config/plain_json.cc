#include "ccm/config/plain_json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "ccm/config/json_tokens.h"

namespace hapair::ccm {
namespace {

constexpr std::size_t kNowhere = std::string::npos;
constexpr std::size_t kLongestKey = 40;

bool is_wide(std::string_view text) {
  return text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         (text.size() > 1 && (text[0] == 0) != (text[1] == 0));
}

}  // namespace

std::expected<std::string, TextProblem> plain_json(std::string text) {
  if (is_wide(text)) {
    return std::unexpected(TextProblem{
        0, "the file is in UTF-16 or UTF-32; save it as UTF-8, for example with: iconv -f UTF-16 -t UTF-8"});
  }
  int depth = 0;
  int values = 0;
  std::string_view section;      // the last key at the top level
  std::size_t comma = kNowhere;  // a comma after a value, followed only by blanks and comments
  bool after_value = false;
  for (Token token = next_token_or_comment(text, 0); !token.text.empty();
       token = next_token_or_comment(text, token.end())) {
    const std::size_t at = token.begin;
    const char c = text[at];
    if (token.is_comment()) {
      if (c == '#') std::fill_n(&text[at], token.text.size(), ' ');
      continue;
    }
    if (c == '\0') return std::unexpected(TextProblem{at, "found a zero byte; the file may be damaged"});
    if ((c == '{' || c == '[') && ++depth > kMaxNesting) {
      return std::unexpected(TextProblem{at, "objects and lists are nested more than " + std::to_string(kMaxNesting) +
                                                 " levels deep; check the brackets"});
    }
    if (depth == 1 && c == '"') section = token.text.substr(0, kLongestKey);
    if (c == ',' && ++values >= kMaxValues) {
      return std::unexpected(TextProblem{at, "the file has more than " + std::to_string(kMaxValues) +
                                                 " values; that limit is reached in " + std::string(section)});
    }
    if (c == '}' || c == ']') {
      --depth;
      if (comma != kNowhere) text[comma] = ' ';
    }
    comma = c == ',' && after_value ? at : kNowhere;
    after_value = !token.is_one_of("{[,:");
  }
  return text;
}

std::optional<double> quoted_number(std::string_view text) {
  if (text.empty() || text.front() < '0' || text.front() > '9') return std::nullopt;
  double value = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value, std::chars_format::fixed);
  return error == std::errc() && end == text.end() ? std::optional(value) : std::nullopt;
}

std::optional<double> quoted_milliseconds(std::string_view text) {
  using Unit = std::pair<std::string_view, double>;
  constexpr std::array<Unit, 8> kUnits{
      {{"", 1}, {"ms", 1}, {"s", 1e3}, {"sec", 1e3}, {"m", 6e4}, {"min", 6e4}, {"h", 3.6e6}, {"d", 8.64e7}}};
  const std::size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
  const std::optional<double> number = quoted_number(text.substr(0, digits));
  std::string_view unit = text.substr(digits);
  if (unit.size() > 1 && unit.starts_with(' ')) unit.remove_prefix(1);
  const auto* const known = std::ranges::find(kUnits, unit, &Unit::first);
  return number && known != kUnits.end() ? std::optional(*number * known->second) : std::nullopt;
}

}  // namespace hapair::ccm
