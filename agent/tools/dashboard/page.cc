#include "agent/tools/dashboard/page.h"

// The assembler includes the files from the folder HAPAIR_PAGE.
#define HAPAIR_FILE(file) ".incbin \"" HAPAIR_PAGE file "\"\n"
#define HAPAIR_EMBED(name, files) \
  __asm__(".section .rodata\n.balign 16\n" name "_begin:\n" files name "_end:\n.byte 0\n.text\n")

HAPAIR_EMBED("hapair_page_html", HAPAIR_FILE("/page.html"));
HAPAIR_EMBED("hapair_page_css", HAPAIR_FILE("/page.css"));
// The views are served as one script. state.js must come first, and stream.js, which starts the page, last.
// clang-format off
HAPAIR_EMBED("hapair_page_js",
             HAPAIR_FILE("/js/state.js")
             HAPAIR_FILE("/js/helpers.js")
             HAPAIR_FILE("/js/words.js")
             HAPAIR_FILE("/js/summary.js")
             HAPAIR_FILE("/js/pools.js")
             HAPAIR_FILE("/js/plots.js")
             HAPAIR_FILE("/js/links.js")
             HAPAIR_FILE("/js/decisions.js")
             HAPAIR_FILE("/js/drills.js")
             HAPAIR_FILE("/js/fleet.js")
             HAPAIR_FILE("/js/events.js")
             HAPAIR_FILE("/js/operations.js")
             HAPAIR_FILE("/js/actions.js")
             HAPAIR_FILE("/js/stream.js"));
// clang-format on

extern "C" {
extern const char hapair_page_html_begin[], hapair_page_html_end[];
extern const char hapair_page_css_begin[], hapair_page_css_end[];
extern const char hapair_page_js_begin[], hapair_page_js_end[];
}

namespace hapair::dashboard {

std::string_view page_html() { return {hapair_page_html_begin, hapair_page_html_end}; }
std::string_view page_css() { return {hapair_page_css_begin, hapair_page_css_end}; }
std::string_view page_js() { return {hapair_page_js_begin, hapair_page_js_end}; }

}  // namespace hapair::dashboard
