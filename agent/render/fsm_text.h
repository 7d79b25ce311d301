// `hapair fsm`: the agent's table of transitions, for people and for programs that draw. Every row is in each of them.
// Pure.
#pragma once

#include <string>

#include "agent/render/json.h"
#include "agent/render/text.h"

namespace hapair::cli {

std::string fsm_text(const Style& style);
std::string fsm_dot();      // for Graphviz; the sentence is the tooltip of an edge
std::string fsm_mermaid();  // a state diagram
Json fsm_json();

}  // namespace hapair::cli
