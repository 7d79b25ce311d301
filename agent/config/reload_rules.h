// What a hapaird that runs takes in of a file that was changed.
//
//   at once       alerts, fencing, takeover, giveback, shutdown and pools
//   by a restart  everything else, including whether there is a fence device at all. Safety depends on these, often on
//                 both nodes.
//
// A file is taken in whole or not at all, so what is in force is always one file that was checked.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

struct ConfigChange {
  std::vector<std::string> at_once;     // keys, in the order of the alphabet
  std::vector<std::string> by_restart;  // sentences: place, key, and what is to be restarted
};
ConfigChange change_between(const AgentConfig& in_force, const AgentConfig& next);

}  // namespace hapair::agent
