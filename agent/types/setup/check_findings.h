#pragma once

#include <string>
#include <vector>

namespace hapair::cli {

// A problem makes `hapair check` fail.
struct CheckFindings {
  std::vector<std::string> problems;
  std::vector<std::string> warnings;
  std::vector<std::string> access{};  // a sentence for each service, on who may use it
};

}  // namespace hapair::cli
