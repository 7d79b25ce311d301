#include "agent/tools/cli/setup/file_server_check.h"

#include <fmt/core.h>
#include <netdb.h>
#include <map>
#include <set>
#include "agent/config/file_servers.h"
#include "agent/types/nfs/nfs_exports.h"

namespace hapair::cli {
namespace {

// A name may belong to a client that is switched off, so it is only a warning. The first such name ends the search,
// because each lookup can take seconds.
std::string name_warning(const agent::ResourceConfig& resource) {
  std::set<std::string> seen;
  for (const files::ClientHost& host : agent::clients_of(resource)) {
    if (!seen.insert(host.text).second) continue;
    if (host.kind == files::ClientHost::Kind::name) {
      if (const auto found = files::addresses_of(host.text); !found)
        return fmt::format("the client {} has no access while its name does not resolve: {}", host.text, found.error());
    } else if (host.kind == files::ClientHost::Kind::netgroup) {
      const bool known = ::setnetgrent(host.text.substr(1).c_str()) == 1;
      ::endnetgrent();
      if (!known) return "this node does not know the netgroup " + host.text + "; check netgroup in /etc/nsswitch.conf";
    }
  }
  return {};
}

void check_file_server(const agent::AgentConfig& config, const agent::ResourceConfig& resource, const std::string& key,
                       CheckFindings& found) {
  for (const files::SettingProblem& problem : agent::setting_problems(resource))
    found.problems.push_back(config.source.remark(key + "." + problem.parameter, problem.text));
  if (const std::string warning = name_warning(resource); !warning.empty())
    found.warnings.push_back(config.source.remark(key, warning));
  if (resource.agent != "nfs-server") return;
  for (const std::string& warning : files::export_warnings(files::parse_exports(agent::settings_of(resource)).exports))
    found.warnings.push_back(config.source.remark(key + ".exports", warning));
}

}  // namespace

CheckFindings check_file_servers(const agent::AgentConfig& config) {
  CheckFindings found;
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    std::map<std::string, std::string> servers;  // by namespace
    for (std::size_t r = 0; r < config.pools[p].resources.size(); ++r) {
      const agent::ResourceConfig& resource = config.pools[p].resources[r];
      if (!resource.is_file_server()) continue;
      const std::string key = fmt::format("pools[{}].resources[{}].parameters", p, r);
      check_file_server(config, resource, key, found);
      if (const auto [first, is_new] = servers.try_emplace(resource.parameter("netns"), resource.name); !is_new)
        found.problems.push_back(config.source.remark(
            key + ".netns", fmt::format("{0} runs in this namespace already; remove this resource, and add its folder "
                                        "to the exports or shares of {0}",
                                        first->second)));
    }
  }
  return found;
}

}  // namespace hapair::cli
