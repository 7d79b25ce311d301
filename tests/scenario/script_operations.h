// The scenario commands for daily operations. The second word is the node that gets the command.
//
//   pool a stop|start|clear pool-a       pool a move pool-a b      pool a maintenance pool-a on|off
//   standby a on|off [b]                 resource a restart|cleanup pool-a fs
//   reload a pool-a add-lun|remove-lun   reload a pool-a change fs
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "tests/scenario/world.h"

namespace hapair::world {

std::expected<void, std::string> run_operation(World& world, NodeIndex node, std::vector<std::string> words);

}  // namespace hapair::world
