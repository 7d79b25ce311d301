// A drill's result, the JSON document that is kept in state_dir/drills/NUMBER/report.json, and what is made of it: what
// the terminal shows, JUnit XML, and one HTML page that needs nothing else. All texts are escaped: they come from two
// nodes and an operator.
#pragma once

#include <string>
#include <vector>

#include "agent/render/json.h"

namespace hapair::drills {

// Adds "checks" (what was expected, and whether it came so) and "ok" to a document that has "expected" and "measured";
// and "earlier", from documents of the same fault on the same pair.
void judge(cli::Json& drill, const std::vector<cli::Json>& earlier);

std::string report_text(const cli::Json& drill);
std::string report_junit(const cli::Json& drill);
std::string report_html(const cli::Json& drill);

// For XML and HTML, in text and in attributes.
std::string escaped(const std::string& text);
// "842 ms", "12.4 s".
std::string time_text(double ms);

}  // namespace hapair::drills
