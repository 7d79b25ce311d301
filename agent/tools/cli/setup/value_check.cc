#include "agent/tools/cli/setup/value_check.h"

#include <fmt/core.h>
#include <algorithm>
#include <set>
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/types/address/address_setup.h"

namespace hapair::cli {

std::vector<std::string> link_addresses(const agent::AgentConfig& config) {
  const std::set<std::string> addresses = addresses_on_links(config.pair, false);
  return {addresses.begin(), addresses.end()};
}

std::vector<std::string> missing_link_addresses(const agent::AgentConfig& config,
                                                const std::map<std::string, std::string>& present) {
  std::vector<std::string> addresses = link_addresses(config);
  std::erase_if(addresses,
                [&](const std::string& address) { return present.contains(address) || address.starts_with("127."); });
  return addresses;
}

std::string describes_partner(const agent::AgentConfig& config) {
  const std::map<std::string, std::string> present = own_addresses();
  if (missing_link_addresses(config, present).size() < link_addresses(config).size()) return {};
  for (const std::string& address : addresses_on_links(config.pair, true)) {
    if (!present.contains(address)) continue;
    return config.source.remark(
        "node",
        fmt::format("this file describes {0}, but this machine has the address {2} of {1}. To set it up as {1}, "
                    "run on {0}: hapair join",
                    config.pair.node.view(), config.pair.partner.view(), address));
  }
  return {};
}

}  // namespace hapair::cli
