// The pool commands that read only the configuration: `connect` and `exec`.
#pragma once

#include "agent/tools/cli/parser/command_line.h"

namespace hapair::cli {

void add_pool_tools(CommandLine& line, arguments::Command group);

}  // namespace hapair::cli
