#include "agent/types/files/file_server_setup.h"

#include <fmt/core.h>
#include <netdb.h>
#include <algorithm>
#include <set>
#include "agent/types/resource_type.h"

namespace hapair::cli {
namespace {

// A name may belong to a client that is switched off, so it is only a warning. The first such name ends the search,
// because each lookup can take seconds.
std::string name_warning(const std::vector<files::ClientHost>& clients) {
  std::set<std::string> seen;
  for (const files::ClientHost& host : clients) {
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

}  // namespace

void check_file_server(const ResourceConfig& server, const std::vector<files::SettingProblem>& problems,
                       const std::vector<files::ClientHost>& clients, Review& review) {
  for (const files::SettingProblem& problem : problems) review.problem(problem.parameter, problem.text);
  if (review.depth != ReviewDepth::file) review.warn("", name_warning(clients));
  const auto is_address = [](const ResourceConfig& each) {
    return !agent::namesake_of(each).traits.address_parameter.empty();
  };
  if (std::ranges::none_of(review.pool->resources, is_address))
    review.problem("", "the pool has no address, so no client could reach this server; add an address resource");
  const std::string& first =
      review.first_user("netns " + review.pool->name.text() + " " + server.parameter("netns"), server.name);
  if (first != server.name)
    review.problem("netns", fmt::format("{0} runs in this namespace already; remove this resource, and add its folder "
                                        "to the exports or shares of {0}",
                                        first));
}

}  // namespace hapair::cli
