#include "agent/tools/render/answer.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "ccm/base/escape.h"

namespace hapair::cli {

Style style_of_terminal() {
  Style style;
  if (::isatty(STDOUT_FILENO) != 1) return style;
  style.colour = shows_colour(std::getenv("TERM"), std::getenv("NO_COLOR"));
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) style.width = size.ws_col;
  return style;
}

void print(const std::string& text) {
  std::string safe;
  std::size_t done = 0;
  // Let color sequences through, and escape all other control sequences.
  for (std::size_t at = text.find("\x1b["); at != std::string::npos; at = text.find("\x1b[", at + 1)) {
    const std::size_t end = text.find_first_not_of("0123456789;", at + 2);
    if (end == std::string::npos || text[end] != 'm' || !style_of_terminal().colour) continue;
    safe += escaped(std::string_view(text).substr(done, at - done), "\n\t") + text.substr(at, end + 1 - at);
    done = end + 1;
  }
  safe += escaped(std::string_view(text).substr(done), "\n\t");
  std::fwrite(safe.data(), 1, safe.size(), stdout);
}

void print_error(const std::string& line) { std::fprintf(stderr, "%s\n", escaped(line, "\n").c_str()); }
void print_json(const Json& json) { print(line_of(json)); }

Exit complain(const Common& common, const Failure& failure) {
  if (common.json) print_json({{"error", failure.text}});
  print_error("hapair: " + failure.text);
  return failure.exit;
}

}  // namespace hapair::cli
