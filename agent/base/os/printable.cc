#include "agent/base/os/printable.h"

#include <cstring>

#include <algorithm>
#include <utility>

#include "agent/base/os/text.h"
#include "ccm/base/escape.h"

namespace hapair::agent {

std::string printable_line(std::string_view text, std::size_t max_bytes) {
  text = trimmed(text);
  std::string out;
  out.reserve(std::min(text.size(), max_bytes));
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t length = utf8_length(text, at);
    std::string_view piece = text.substr(at, std::max<std::size_t>(length, 1));
    if (length == 0) piece = "?";
    if (is_control(piece)) piece = " ";
    if (out.size() + piece.size() > max_bytes) return out + "...";
    out += piece;
    at += std::max<std::size_t>(length, 1);
  }
  return out;
}

std::string signal_name(int signal) {
  const char* name = ::sigabbrev_np(signal);
  return name == nullptr ? "signal " + std::to_string(signal) : std::string("SIG") + name;
}

std::string_view last_line(std::string_view text) {
  text = trimmed(text);
  const std::size_t line_end = text.rfind('\n');
  return trimmed(line_end == std::string_view::npos ? text : text.substr(line_end + 1));
}

std::string last_lines(std::string_view text) {
  constexpr int kMaxLines = 20;
  constexpr std::size_t kMaxBytes = 2000;
  std::string joined;
  for (int lines = 0; lines < kMaxLines && !text.empty() && joined.size() < kMaxBytes;) {
    const std::size_t end = text.rfind('\n');
    std::string line = printable_line(text.substr(end + 1));
    text = text.substr(0, end == std::string_view::npos ? 0 : end);
    if (line.empty()) continue;
    if (lines++ > 0) line.append(" | ").append(joined);
    joined = std::move(line);
  }
  return joined;
}

}  // namespace hapair::agent
