// A program of others, run to its end while nothing else is to be done.
#pragma once

#include <string>
#include <vector>

#include "agent/os/process.h"

namespace hapair::drills {

agent::ProcessResult run_to_end(agent::ProcessSpec spec);
// What a service's programs have: a PATH, and answers in English.
const std::vector<std::string>& usual_environment();
// The first of this name in the folders that a service's PATH has; empty where there is none.
std::string program_named(const std::string& name);

}  // namespace hapair::drills
