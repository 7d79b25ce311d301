// Runs an external program and waits for it.
#pragma once

#include <string>
#include <vector>

#include "agent/base/os/process.h"

namespace hapair::agent {

ProcessResult run_to_end(ProcessSpec spec);
// The PATH of a system service, and a locale with English messages.
const std::vector<std::string>& usual_environment();
// Searches a service's PATH. Empty if the program is not found.
std::string program_named(const std::string& name);

}  // namespace hapair::agent
