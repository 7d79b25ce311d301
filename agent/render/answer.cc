#include "agent/render/answer.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace hapair::cli {

Style style_of_terminal() {
  Style style;
  if (::isatty(STDOUT_FILENO) != 1) return style;
  style.colour = shows_colour(std::getenv("TERM"), std::getenv("NO_COLOR"));
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) style.width = size.ws_col;
  return style;
}

void print(const std::string& text) { std::fwrite(text.data(), 1, text.size(), stdout); }
void print_json(const Json& json) { print(line_of(json)); }

Exit complain(const Common& common, const Failure& failure) {
  if (common.json) print_json({{"error", failure.text}});
  std::fprintf(stderr, "hapair: %s\n", failure.text.c_str());
  return failure.exit;
}

}  // namespace hapair::cli
