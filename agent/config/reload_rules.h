// Which changes a running hapaird can apply.
//
//   at once       alerts, fencing, takeover, giveback, shutdown and pools
//   by a restart  everything else, including adding the first or removing the last fence device. Safety depends on
//                 these settings, often on both nodes.
//
// A file is applied wholly or not at all, so the active configuration is always one validated file.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

struct ConfigChange {
  std::vector<std::string> at_once;     // keys, sorted
  std::vector<std::string> by_restart;  // messages with the position, the key and what must be restarted
  bool forbidden = false;               // not even a restart may apply the last of by_restart
};
ConfigChange change_between(const AgentConfig& in_force, const AgentConfig& next);

}  // namespace hapair::agent
