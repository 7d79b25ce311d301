// Renders a drill's result (state_dir/drills/NUMBER/report.json) as terminal text, JUnit XML, and a self-contained HTML
// page. All strings are escaped, because they come from two nodes and an operator.
#pragma once

#include <string>
#include <vector>

#include "agent/tools/render/json.h"

namespace hapair::drills {

// Compares "measured" with "expected" and adds "checks" and "ok". Adds "earlier" from past drills of the same fault and
// pair.
void judge(cli::Json& drill, const std::vector<cli::Json>& earlier);

std::string report_text(const cli::Json& drill);
std::string report_junit(const cli::Json& drill);
std::string report_html(const cli::Json& drill);

// For XML and HTML, in text and in attributes.
std::string escaped(const std::string& text);
// "842 ms", "12.4 s".
std::string time_text(double ms);

}  // namespace hapair::drills
