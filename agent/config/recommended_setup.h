// Compares a configuration with the three setups of docs/setups.md.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

struct SetupMatch {
  std::string name;                // the nearest setup: reserved-disks, mailbox-disk or drbd-witness
  std::vector<std::string> lacks;  // empty if the configuration has that setup

  [[nodiscard]] std::string text() const;
};

// It reads only the configuration. Health says whether the parts work.
SetupMatch nearest_setup(const AgentConfig& config);

}  // namespace hapair::agent
