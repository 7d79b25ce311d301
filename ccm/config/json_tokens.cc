#include "ccm/config/json_tokens.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace hapair::ccm {
namespace {

// An unclosed string or comment ends early, so that the rest of a broken file can still be read.
std::size_t length_of_token(std::string_view rest) {
  constexpr std::string_view kLineEnds{"\n\r\0", 3};
  constexpr std::string_view kWordEnds{"{}[],:\"#/ \t\r\n\0", 14};
  if (rest.starts_with('#') || rest.starts_with("//")) return rest.find_first_of(kLineEnds);
  if (rest.starts_with("/*")) {
    const std::size_t close = rest.find("*/", 2);
    return close == std::string_view::npos ? 2 : close + 2;
  }
  if (!rest.starts_with('"')) return std::max<std::size_t>(rest.find_first_of(kWordEnds), 1);
  std::size_t at = 1;
  while (at < rest.size() && rest[at] != '"' && rest[at] != '\n') at += rest[at] == '\\' ? 2U : 1U;
  return at + 1;
}

}  // namespace

std::optional<std::string> Token::string_value() const {
  const nlohmann::json value = nlohmann::json::parse(text, nullptr, false);
  return value.is_string() ? std::optional(value.get<std::string>()) : std::nullopt;
}

Token next_token_or_comment(std::string_view text, std::size_t at) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (at == 0 && text.starts_with(kByteOrderMark)) at = kByteOrderMark.size();
  at = std::min(text.find_first_not_of(" \t\r\n", at), text.size());
  return {at, text.substr(at, length_of_token(text.substr(at)))};
}

Token next_token(std::string_view text, std::size_t at) {
  Token token = next_token_or_comment(text, at);
  while (token.is_comment()) token = next_token_or_comment(text, token.end());
  return token;
}

}  // namespace hapair::ccm
