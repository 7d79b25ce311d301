#include "agent/config/own_bmc.h"

#include <sys/socket.h>

#include <sstream>
#include <utility>

#include "ccm/config/pair_config.h"

namespace hapair::agent {

ProcessSpec own_bmc_call(const std::string& ipmitool, std::vector<std::string> words) {
  words.insert(words.begin(), ipmitool);
  return {.argv = std::move(words),
          .environment = usual_environment(),
          .input = "",
          .timeout = std::chrono::seconds(20),
          .what = "read this node's BMC",
          .scripts = {ipmitool}};
}

std::string bmc_address_in(std::string_view output) {
  constexpr std::string_view kLabel = "IPAddress:";
  std::istringstream lines{std::string(output)};
  for (std::string line; std::getline(lines, line);) {
    std::erase(line, ' ');
    if (line.starts_with(kLabel) && !line.ends_with(":0.0.0.0") &&
        ccm::family_of(line.substr(kLabel.size())) == AF_INET)
      return line.substr(kLabel.size());
  }
  return {};
}

}  // namespace hapair::agent
