#include "agent/types/nfs/nfs_clients.h"

#include <fmt/core.h>
#include <algorithm>
#include "agent/types/address/address_setup.h"
#include "agent/types/nfs/nfs_exports.h"
#include "agent/types/nfs/nfs_versions.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

using Versions = std::vector<std::string>;

bool offers(const Versions& versions, std::string_view version) { return std::ranges::count(versions, version) > 0; }

bool admits_root(const files::NfsExport& entry) {
  return std::ranges::any_of(entry.clients,
                             [](const files::NfsClient& client) { return client.may_write() && client.may_be_root(); });
}

// ESXi's locks for version 3 are files, which its client for 4.1 does not see.
ClientGuide esxi_nfs_guide(const Versions& versions, const std::string& path, const ClientRequest& request) {
  const bool has_3 = offers(versions, "3");
  if (!has_3 && !offers(versions, "4.1")) return {.warnings = {"ESXi needs NFS 3 or 4.1; add one of them to versions"}};
  ClientGuide guide{
      {fmt::format("esxcli storage {} {} --share {} --volume-name {}", has_3 ? "nfs add --host" : "nfs41 add --hosts",
                   shell_quoted(request.addresses.front()), shell_quoted(path), request.pool)}};
  if (has_3 && offers(versions, "4.1"))
    guide.warnings.emplace_back(
        "hosts that mount one datastore with NFS 3 and 4.1 can corrupt it; keep only one of them in versions");
  return guide;
}

ClientGuide windows_nfs_guide(const Versions& versions, std::string path, const ClientRequest& request) {
  if (!offers(versions, "3")) return {.warnings = {"Windows needs NFS 3; add it to versions"}};
  std::ranges::replace(path, '/', '\\');
  return {
      {"# Install the feature Client for NFS first. A hard mount waits for the pool without a limit.",
       "mount.exe -o mtype=hard " + powershell_quoted(R"(\\)" + unc_host(request.addresses.front()) + path) + " Z:"},
      {"Hyper-V cannot store virtual machines on NFS; use an iSCSI pool for them"}};
}

}  // namespace

ClientGuide nfs_guide(const agent::ResourceConfig& server, const ClientRequest& request) {
  const auto versions = files::parse_nfs_versions(server.parameter("versions"));
  if (!versions) return {.warnings = {"versions: " + versions.error()}};
  const std::vector<files::NfsExport> exports = files::parse_exports(server.settings()).exports;
  const auto for_root = std::ranges::find_if(exports, admits_root);
  const std::string path = for_root != exports.end() ? for_root->path
                           : exports.empty()         ? server.parameter("directory")
                                                     : exports.front().path;
  const std::string host = shell_quoted(request.addresses.front());
  ClientGuide guide;
  switch (request.kind) {
    case ClientKind::proxmox:
      guide.steps = {fmt::format("pvesm add nfs {} --server {} --export {} --content images --options vers={},hard",
                                 request.pool, host, shell_quoted(path), versions->back())};
      break;
    case ClientKind::libvirt:
      guide.steps = {
          fmt::format("virsh pool-define-as {0} netfs --source-host {1} --source-path {2} --source-format nfs "
                      "--target /var/lib/libvirt/images/{0}",
                      request.pool, shell_quoted(in_brackets(request.addresses.front())), shell_quoted(path)),
          fmt::format("virsh pool-build {0} && virsh pool-autostart {0} && virsh pool-start {0}", request.pool)};
      break;
    case ClientKind::esxi:
      guide = esxi_nfs_guide(*versions, path, request);
      break;
    case ClientKind::windows:
      return windows_nfs_guide(*versions, path, request);
  }
  if (for_root == exports.end())
    guide.warnings.push_back("the hosts work as root, which no export allows; give them rw,no_root_squash on " + path);
  if (request.kind != ClientKind::esxi && offers(*versions, "4.0"))
    guide.warnings.emplace_back(
        "one client of NFS 4.0 stalls the others for a whole grace period at each move; leave it out of versions");
  if (!guide.steps.empty()) add_hypervisor_timeouts(request, guide);
  return guide;
}

}  // namespace hapair::cli
