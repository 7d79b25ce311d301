#include "agent/tools/cli/setup/target_check.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include "agent/config/block_targets.h"
#include "agent/config/file_servers.h"
#include "agent/tools/cli/setup/plan_text.h"
#include "agent/types/iscsi/chap_file.h"

namespace hapair::cli {
namespace {

// Otherwise a client could reach the old target after the pool has moved, or none at all.
bool is_address_of(const agent::PoolConfig& pool, const std::string& address) {
  return std::ranges::any_of(pool.resources, [&address](const agent::ResourceConfig& resource) {
    return resource.agent != "nvme-port" && normal_address(resource.parameter("ip")) == address;
  });
}

std::vector<files::SettingProblem> target_problems(const agent::PoolConfig& pool,
                                                   const agent::ResourceConfig& resource) {
  const auto foreign = [](const char* parameter, const std::string& address) {
    return files::SettingProblem{parameter,
                                 address + " is not an address of this pool; add an address resource for it"};
  };
  if (resource.type == "ocf:hapair:nvme-port") {
    block::NvmePort port = block::parse_nvme_port(agent::settings_of(resource));
    if (port.problems.empty() && !is_address_of(pool, port.ip)) port.problems.push_back(foreign("ip", port.ip));
    return port.problems;
  }
  block::Target target = agent::target_of(resource).value_or(block::Target());
  for (const std::string& portal : target.portals) {
    std::string address = portal.substr(0, portal.rfind(':'));
    std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
    if (!is_address_of(pool, address)) target.problems.push_back(foreign("portals", address));
  }
  if (const auto chap = block::read_chap_file(target.chap_file); !chap && ::geteuid() == 0)
    target.problems.push_back({"chap_file", chap.error()});
  return target.problems;
}

}  // namespace

void check_targets(const agent::AgentConfig& config, CheckFindings& found) {
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    for (std::size_t r = 0; r < config.pools[p].resources.size(); ++r) {
      for (const files::SettingProblem& problem : target_problems(config.pools[p], config.pools[p].resources[r]))
        found.problems.push_back(config.source.remark(
            fmt::format("pools[{}].resources[{}].parameters.{}", p, r, problem.parameter), problem.text));
    }
  }
}

}  // namespace hapair::cli
