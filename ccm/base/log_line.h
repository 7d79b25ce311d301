// Non-blocking logging to standard error.
#pragma once

#include <string_view>

namespace hapair {

// Writes one line with an sd-daemon(3) severity prefix (0 to 7). If the reader is stalled, for example a journal on a
// hung disk, the line is dropped, and the next line reports how many were. Thread-safe.
void log_line(int severity, std::string_view text);

}  // namespace hapair
