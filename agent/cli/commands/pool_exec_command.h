// `hapair pool exec`: runs a program in the namespaces of a pool's NFS or SMB server.
#pragma once

#include "agent/cli/parser/command_line.h"

namespace hapair::cli {

void add_pool_exec(CommandLine& line, arguments::Command group);

}  // namespace hapair::cli
