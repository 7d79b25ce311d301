#include "agent/types/smb/samba_config.h"

#include <fmt/core.h>
#include <netdb.h>
#include <sys/stat.h>
#include <algorithm>
#include <array>
#include "agent/base/os/text.h"
#include "agent/types/smb/include_rules.h"
#include "agent/types/smb/samba_rules.h"
#include "agent/types/smb/smb_settings.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

constexpr std::string_view kGlobalSection = R"([global]
netbios name = {0}
workgroup = {1}
{2}restrict anonymous = 2
disable netbios = yes
smb ports = 445
server multi channel support = no
load printers = no
printcap name = /dev/null
disable spoolss = yes
usershare max shares = 0
syncops:onmeta = no
map acl inherit = yes
logging = syslog@1
include = /etc/samba/node.conf
)";

constexpr std::string_view kDomainSettings = R"(security = ads
realm = {0}
kerberos method = secrets only
idmap config * : backend = tdb
idmap config * : range = 3000-7999
idmap config {1} : backend = {2}
idmap config {1} : range = {3}
)";

// Empty for any host. 127.0.0.1 keeps the list from being empty if no name resolves.
std::string admitted_hosts(const SmbServer& server, std::string& remarks) {
  if (server.clients.empty()) return {};
  std::string hosts = "127.0.0.1";
  for (const ClientHost& client : server.clients) {
    if (client.kind == ClientHost::Kind::anyone) return {};
    const bool wildcard = client.kind == ClientHost::Kind::wildcard;
    if (client.kind != ClientHost::Kind::name) {
      hosts += " " + client.text.substr(wildcard ? 1 : 0);
    } else if (const auto addresses = addresses_of(client.text)) {
      hosts += " " + joined(*addresses, " ");
    } else {
      remarks += fmt::format("# unresolved: the client {} has no access, because its name does not resolve: {}\n",
                             client.text, addresses.error());
    }
  }
  return hosts;
}

std::string hosts_setting(const SmbServer& server, const std::string& hosts) {
  if (hosts.empty()) return "hosts allow =\n";  // a reload keeps a setting that is left out
  const bool needs_names = std::ranges::count(server.clients, ClientHost::Kind::wildcard, &ClientHost::kind) > 0;
  return fmt::format("hosts allow = {}\nhostname lookups = {}\n", hosts, needs_names ? "yes" : "no");
}

bool admits(const ClientHost& client, const ClientHost& address) {
  if (client.kind == ClientHost::Kind::wildcard) return reverse_name(address.text).ends_with(client.text.substr(1));
  if (client.kind != ClientHost::Kind::name) return hosts_overlap(client, address);
  return std::ranges::count(addresses_of(client.text).value_or(std::vector<std::string>()), address.text) > 0;
}

std::string share_section(const SmbShare& share, const std::string& directory) {
  return fmt::format("[{}]\npath = {}/{}\nread only = {}\nbrowseable = {}\n", share.name, directory, share.folder,
                     share.read_only ? "yes" : "no", share.hidden ? "no" : "yes");
}

}  // namespace

std::string reverse_name(const std::string& address) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, &hints, &found) != 0) return {};
  std::array<char, NI_MAXHOST> name{};
  ::getnameinfo(found->ai_addr, found->ai_addrlen, name.data(), name.size(), nullptr, 0, NI_NAMEREQD);
  ::freeaddrinfo(found);
  return in_lower_case(name.data());
}

std::expected<std::string, std::string> samba_config(const Settings& settings, const SmbInclude& include,
                                                     const KnownFolders& known, const std::string& strangers) {
  const SmbServer server = parse_smb_server(settings);
  std::string remarks;
  for (const SettingProblem& problem : server.problems) {
    const std::string text = problem.parameter + ": " + problem.text;
    if (problem.parameter != "shares" && !problem.tolerated) return std::unexpected(text);
    remarks += "# refused: " + text + "\n";
  }
  std::string text = fmt::format(kGlobalSection, server.name, server.workgroup, required_settings(server));
  text += server.realm.empty()
              ? "security = user\n"
              : fmt::format(kDomainSettings, server.realm, server.workgroup, server.idmap, server.id_range);
  const std::string hosts = admitted_hosts(server, remarks);
  text += hosts_setting(server, hosts);
  const SambaAccess access(written_sections(include.text), effective_sections(include.parsed), hosts, strangers);
  const IncludeOverrides overrides = overrides_of_include(server, include, access);
  if (!server.include.empty()) text += include.text + overrides.global + access.of_server();
  const std::string given = settings("directory");
  const std::string directory = given.substr(0, given.find_last_not_of('/') + 1);
  for (const std::string& sentence : refused_settings(server, directory, include.text))
    remarks += "# unresolved: include: " + sentence + "\n";
  const mode_t mask = ::umask(0);
  for (const SmbShare& share : server.shares) {
    if (const auto provided = provide_share_folder(directory, share, known); !provided) {
      // A folder that has vanished must not make a reload fail, and is more urgent than the other remarks.
      remarks.insert(provided.error().has_vanished ? 0 : remarks.size(),
                     (provided.error().has_vanished ? "# unresolved: " : "# refused: ") + provided.error().text + "\n");
      // The included file may give it a path.
      if (!server.include.empty()) text += "[" + share.name + "]\navailable = no\n";
    } else {
      // Samba disables a share that the included file has extended, because that section has no path.
      text += share_section(share, directory) + access.of_own_share(share) +
              (server.include.empty() ? "" : "available = yes\n");
    }
  }
  ::umask(mask);
  return remarks + text + overrides.shares;
}

std::string refused_addresses(const Settings& settings, const std::vector<std::string>& addresses) {
  const std::vector<ClientHost> clients = parse_smb_server(settings).clients;
  std::string lines;
  for (const std::string& text : addresses) {
    const auto address = parse_client_host(text);
    if (address && !clients.empty() &&
        std::ranges::none_of(clients, [&address](const ClientHost& client) { return admits(client, *address); }))
      lines += address->text + "\n";
  }
  return lines;
}

}  // namespace hapair::files
