#include "agent/cli/setup/nfs_values.h"

#include <fnmatch.h>
#include <sys/socket.h>
#include <algorithm>
#include <vector>
#include "agent/cli/setup/plan_text.h"
#include "ccm/config/document.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {
namespace {

// The names are those that nfs-utils 2.6 and 2.8 accept.
std::string unknown_export_option(const std::string& options) {
  const std::vector<std::string> known = parts_of(
      "ro rw secure insecure sync async nohide hide crossmnt nocrossmnt wdelay no_wdelay root_squash no_root_squash "
      "all_squash no_all_squash subtree_check no_subtree_check auth_nlm no_auth_nlm secure_locks insecure_locks acl "
      "no_acl pnfs no_pnfs nordirplus security_label anonuid anongid squash_uids squash_gids fsid mountpoint mp refer "
      "replicas sec xprtsec reexport",
      ' ');
  for (const std::string& option : parts_of(options, ',')) {
    const std::string name = option.substr(0, option.find('='));
    if (std::ranges::count(known, name) > 0) continue;
    const std::string nearest = ccm::nearest_word(name, known);
    return in_json(name) + " is not an export option; " +
           (nearest.empty() ? "see exports(5)" : "did you mean " + in_json(nearest) + "?");
  }
  return {};
}

std::string nfs_host_problem(const std::string& host, const std::vector<std::string>& names) {
  const std::size_t slash = std::min(host.find('/'), host.size());
  const bool numeric = ccm::family_of(host.substr(0, slash)) != AF_UNSPEC &&
                       host.find_first_not_of("0123456789.", slash + 1) == std::string::npos && !host.ends_with('/');
  const auto matches = [pattern = host.substr(host.starts_with('@') ? 1 : 0)](const std::string& name) {
    return ::fnmatch(pattern.c_str(), name.c_str(), FNM_CASEFOLD) == 0;
  };
  if (host == "*" || numeric || std::ranges::any_of(names, matches)) return {};
  return not_allowed(
      host,
      "addresses, networks such as 192.0.2.0/24, *, or names in /etc/hosts; the pool's NFS server cannot use DNS");
}

}  // namespace

std::string nfs_clients_problem(const std::string& clients, const std::vector<std::string>& names) {
  constexpr const char* kSeparators = " ,\t\r\n";
  for (std::size_t at = clients.find_first_not_of(kSeparators); at != std::string::npos;
       at = clients.find_first_not_of(kSeparators, at)) {
    if (clients[at] == '(' || clients[at] == '-')
      return "options must directly follow their client, without a space, as in 192.0.2.0/24(ro)";
    const std::size_t end = std::min(clients.find_first_of(" ,\t\r\n(", at), clients.size());
    if (std::string problem = nfs_host_problem(clients.substr(at, end - at), names); !problem.empty()) return problem;
    at = end;
    if (end == clients.size() || clients[end] != '(') continue;
    at = clients.find(')', end);
    if (at == std::string::npos) return "a \")\" is missing";
    if (std::string problem = unknown_export_option(clients.substr(end + 1, at - end - 1)); !problem.empty())
      return problem;
    ++at;
  }
  return {};
}

std::string nfs_options_problem(const std::string& options) {
  const std::vector<std::string> given = parts_of(options, ',');
  if (std::string problem = unknown_export_option(options); !problem.empty() || given.empty()) return problem;
  if (std::ranges::count(given, "rw") + std::ranges::count(given, "ro") > 0) return {};
  return "these options replace the default, so the export would be read-only; add rw or ro";
}

}  // namespace hapair::cli
