// `hapair fsm`: the whole transition table, as text or as a diagram. Pure.
#pragma once

#include <string>

#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"

namespace hapair::cli {

std::string fsm_text(const Style& style);
std::string fsm_dot();      // for Graphviz; each edge has its text as a tooltip
std::string fsm_mermaid();  // a state diagram
Json fsm_json();

}  // namespace hapair::cli
