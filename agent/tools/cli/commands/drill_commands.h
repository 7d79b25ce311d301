// The arguments of `hapair drill`.
#pragma once

#include "agent/tools/cli/parser/command_line.h"

namespace hapair::drills {

void add_commands(cli::CommandLine& line);

}  // namespace hapair::drills
