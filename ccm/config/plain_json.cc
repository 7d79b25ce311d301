#include "ccm/config/plain_json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace hapair::ccm {
namespace {

constexpr std::size_t kNowhere = std::string::npos;

bool is_wide(std::string_view text) {
  return text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         (text.size() > 1 && (text[0] == 0) != (text[1] == 0));
}

}  // namespace

std::size_t end_of_text(std::string_view text, std::size_t at) {
  const std::string_view rest = text.substr(at);
  if (rest.starts_with('#') || rest.starts_with("//"))
    return std::min(text.find_first_of(kCommentEnds, at), text.size());
  if (rest.starts_with("/*")) return std::min(text.find("*/", at + 2), text.size() - 2) + 2;
  if (!rest.starts_with('"')) return at;
  for (++at; at < text.size() && text[at] != '"'; ++at) at += text[at] == '\\' ? 1U : 0U;
  return std::min(at + 1, text.size());
}

std::expected<std::string, TextProblem> plain_json(std::string text) {
  if (is_wide(text)) {
    return std::unexpected(TextProblem{
        0, "the file is in UTF-16 or UTF-32; save it as UTF-8, for example with: iconv -f UTF-16 -t UTF-8"});
  }
  int depth = 0;
  std::size_t comma = kNowhere;  // a comma after a value, followed only by blanks and comments
  bool after_value = false;
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    const std::size_t end = std::max(end_of_text(text, at), at + 1);
    if (c == '#') text.replace(at, end - at, end - at, ' ');
    if (c == '\0') return std::unexpected(TextProblem{at, "found a zero byte; the file may be damaged"});
    if ((c == '{' || c == '[') && ++depth > kMaxNesting) {
      return std::unexpected(TextProblem{at, "objects and lists are nested more than " + std::to_string(kMaxNesting) +
                                                 " levels deep; check the brackets"});
    }
    if (c == '}' || c == ']') {
      --depth;
      if (comma != kNowhere) text[comma] = ' ';
    }
    if (!std::string_view(" \t\r\n#/").contains(c)) {
      comma = c == ',' && after_value ? at : kNowhere;
      after_value = !std::string_view("{[,:").contains(c);
    }
    at = end;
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
