// `hapair pool list` and `hapair pool status`.
#pragma once

#include "agent/tools/cli/parser/command_line.h"

namespace hapair::cli {

void add_pool_views(CommandLine& line, arguments::Command group);

}  // namespace hapair::cli
