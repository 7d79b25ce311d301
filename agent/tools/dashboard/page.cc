#include "agent/tools/dashboard/page.h"

#include "ccm/base/fd.h"

// The assembler includes the files from the folder HAPAIR_PAGE.
#define HAPAIR_FILE(file) ".incbin \"" HAPAIR_PAGE file "\"\n"
#define HAPAIR_EMBED(name, files) \
  __asm__(".section .rodata\n.balign 16\n" name "_begin:\n" files name "_end:\n.byte 0\n.text\n")

HAPAIR_EMBED("hapair_page_html", HAPAIR_FILE("/page.html"));
HAPAIR_EMBED("hapair_page_css", HAPAIR_FILE("/page.css") HAPAIR_FILE("/timeline.css"));
// The views are served as one script. state.js must come first, and start.js last.
// clang-format off
HAPAIR_EMBED("hapair_page_js",
             HAPAIR_FILE("/js/state.js")
             HAPAIR_FILE("/js/helpers.js")
             HAPAIR_FILE("/js/times.js")
             HAPAIR_FILE("/js/api.js")
             HAPAIR_FILE("/js/routes.js")
             HAPAIR_FILE("/js/words.js")
             HAPAIR_FILE("/js/summary.js")
             HAPAIR_FILE("/js/pools.js")
             HAPAIR_FILE("/js/links.js")
             HAPAIR_FILE("/js/why.js")
             HAPAIR_FILE("/js/decisions.js")
             HAPAIR_FILE("/js/drills.js")
             HAPAIR_FILE("/js/fleet.js")
             HAPAIR_FILE("/js/operations.js")
             HAPAIR_FILE("/js/actions.js")
             HAPAIR_FILE("/js/lanes.js")
             HAPAIR_FILE("/js/link_plots.js")
             HAPAIR_FILE("/js/outages.js")
             HAPAIR_FILE("/js/events.js")
             HAPAIR_FILE("/js/timeline.js")
             HAPAIR_FILE("/js/pool_page.js")
             HAPAIR_FILE("/js/session.js")
             HAPAIR_FILE("/js/start.js"));
// clang-format on

extern "C" {
extern const char hapair_page_html_begin[], hapair_page_html_end[];
extern const char hapair_page_css_begin[], hapair_page_css_end[];
extern const char hapair_page_js_begin[], hapair_page_js_end[];
}

namespace hapair::dashboard {

std::optional<PageFile> page_file(std::string_view path) {
  if (path == "/") return PageFile{{hapair_page_html_begin, hapair_page_html_end}, "text/html"};
  if (path == "/page.css") return PageFile{{hapair_page_css_begin, hapair_page_css_end}, "text/css"};
  if (path == "/page.js") return PageFile{{hapair_page_js_begin, hapair_page_js_end}, "text/javascript"};
  if (path != "/dygraph.js") return std::nullopt;
  auto library = read_file(HAPAIR_DYGRAPHS "/dygraph.min.js", 4U << 20U);
  return library ? std::optional(PageFile{std::move(*library), "text/javascript"}) : std::nullopt;
}

}  // namespace hapair::dashboard
