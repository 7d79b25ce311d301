// Splits a configuration file into tokens, for the jobs that need offsets, which nlohmann/json does not keep. It
// accepts any text, and leaves syntax errors to the parser.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::ccm {

// A string, a comment, a bracket, a comma, a colon, or any other word.
struct Token {
  std::size_t begin = 0;
  std::string_view text{};  // empty at the end of the file

  [[nodiscard]] std::size_t end() const { return begin + text.size(); }
  [[nodiscard]] bool is_one_of(std::string_view first_characters) const {
    return !text.empty() && first_characters.contains(text.front());
  }
  [[nodiscard]] bool is_comment() const {
    return text.starts_with('#') || text.starts_with("//") || text.starts_with("/*");
  }
  // Empty unless it is a valid string.
  [[nodiscard]] std::optional<std::string> string_value() const;
};

// Each returns the first token at or after `at`.
Token next_token_or_comment(std::string_view text, std::size_t at);
Token next_token(std::string_view text, std::size_t at);

}  // namespace hapair::ccm
