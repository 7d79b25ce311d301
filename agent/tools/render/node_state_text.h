// A node's state as people read it. JSON has the state's own name.
#pragma once

#include <string>

#include "agent/core/model/partner_view.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {

inline std::string node_state_text(std::string state) {
  if (state == agent::NodeState::serving_both) return "serving for its partner";
  if (state == agent::NodeState::waiting_for_giveback) return "ready for its pools";
  return state;
}

}  // namespace hapair::cli
