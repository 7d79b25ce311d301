// The result of the acceptance: both nodes' parts (acceptance_part.h), as one report.
#pragma once

#include <string>

#include "agent/tools/render/json.h"

namespace hapair::drills {

// Of two full parts. See deploy/schema/acceptance.schema.json.
cli::Json acceptance_report(const std::string& pair, const cli::Json& own, const cli::Json& partner);
std::string acceptance_text(const cli::Json& report);
std::string step_line(const std::string& tested_node, const cli::Json& step);
bool has_passed(const cli::Json& part);

}  // namespace hapair::drills
