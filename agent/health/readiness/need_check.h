// `hapaird --check-readiness`: checks a pool's needs on this node, rehearses its start, and prints a line for each gap.
#pragma once

#include <string>
#include <vector>

namespace hapair::agent {

// Returns the exit status.
int print_readiness_gaps(std::vector<std::string> needs);

}  // namespace hapair::agent
