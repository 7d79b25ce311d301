#include "agent/types/files/file_server.h"

namespace hapair::agent {

Grant FileServer::grant_for(const files::ClientHost& host, unsigned rights) {
  using Kind = files::ClientHost::Kind;
  return {.who = host.kind == Kind::anyone ? "every host" : host.text,
          .key = files::overlap_key(host),
          .rights = rights,
          .rank = host.rank(),
          .may_match_any = !host.is_numeric() && host.kind != Kind::anyone,
          .is_one_host = host.kind == Kind::address || host.kind == Kind::name};
}

void FileServer::add_routes(const ResourceConfig& server, const PoolConfig& pool,
                            const std::vector<files::ClientHost>& clients, std::set<Need>& needs) {
  constexpr std::size_t kMostNetworks = 64;
  std::set<std::string> networks;
  for (const files::ClientHost& host : clients) {
    if (host.is_numeric() && !host.text.ends_with("/0") && networks.size() < kMostNetworks) networks.insert(host.text);
  }
  for (const ResourceConfig& resource : pool.resources) {
    if (resource.kind != ResourceKind::address || resource.parameter("netns") != server.parameter("netns") ||
        !resource.parameter("gateway").empty() || !resource.parameter("nic").empty())
      continue;
    const std::string address = resource.parameter("ip");
    for (const std::string& network : networks) {
      if (network.contains(':') == address.contains(':'))
        needs.insert({Need::Kind::route, std::string(network).append(" ").append(address)});
    }
  }
}

}  // namespace hapair::agent
