// Makes untrusted text harmless to a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace hapair {

// How many bytes the character at `at` has; 0 if there is no valid one (RFC 3629).
std::size_t utf8_length(std::string_view text, std::size_t at);
// Whether this one UTF-8 character is a C0 or C1 control, or DEL.
bool is_control(std::string_view character);
// Writes control characters as JSON does (\u001b), except those in `kept`, and invalid bytes as \xff.
std::string escaped(std::string_view text, std::string_view kept = {});

}  // namespace hapair
