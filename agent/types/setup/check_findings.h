#pragma once

#include <string>
#include <vector>

namespace hapair::cli {

// A problem makes `hapair check` fail.
struct CheckFindings {
  std::vector<std::string> problems;
  std::vector<std::string> warnings;
};

}  // namespace hapair::cli
