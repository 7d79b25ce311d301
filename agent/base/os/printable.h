// Makes other programs' output safe for a single log line.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace hapair::agent {

// Returns one line of valid UTF-8. Control characters become spaces and invalid bytes '?'. It is trimmed, and cut with
// "..." beyond `max_bytes`.
std::string printable_line(std::string_view text, std::size_t max_bytes = 400);

// The last lines that are not blank, printable and joined by " | ". At most 20 lines and about 2000 bytes.
std::string last_lines(std::string_view text);

// "SIGSEGV", or "signal 34" if it has no name.
std::string signal_name(int signal);

// The last line that is not blank.
std::string_view last_line(std::string_view text);

}  // namespace hapair::agent
