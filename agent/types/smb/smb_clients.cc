#include "agent/types/smb/smb_clients.h"

#include <fmt/core.h>
#include <algorithm>
#include "agent/types/smb/smb_settings.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

// A UNC path cannot have colons.
std::string unc_host(std::string address) {
  if (!address.contains(':')) return address;
  std::ranges::replace(address, ':', '-');
  return address + ".ipv6-literal.net";
}

}  // namespace

ClientGuide smb_guide(const agent::ResourceConfig& server, const ClientRequest& request) {
  const files::SmbServer parsed = files::parse_smb_server(server.settings());
  const std::string share = parsed.shares.empty() ? "SHARE" : parsed.shares.front().name;
  ClientGuide guide{
      .warnings = {parsed.persistent_handles
                       ? "Samba calls persistent handles experimental, and keeps one for at most 300 s"
                       : "a move closes all open files, so keep virtual machines and databases on another pool"}};
  switch (request.kind) {
    case ClientKind::proxmox:
      guide.steps = {"# Without the option hard, Proxmox mounts soft, and a move fails a running backup.",
                     fmt::format("pvesm add cifs {} --server {} --share {} --username USER --password --content backup "
                                 "--options hard",
                                 request.pool, shell_quoted(request.addresses.front()), shell_quoted(share))};
      break;
    case ClientKind::libvirt:
      guide.steps = request.linux_commands;
      guide.steps.push_back(
          fmt::format("virsh pool-define-as {0} dir --target /mnt/{0} && virsh pool-start {0}", request.pool));
      break;
    case ClientKind::esxi:
      return {.warnings = {"ESXi cannot use SMB; use an NFS or iSCSI pool"}};
    case ClientKind::windows:
      guide.steps = {fmt::format("Set-SmbClientConfiguration -SessionTimeout {} -Force", request.timeout_s),
                     fmt::format("New-SmbMapping -LocalPath Z: -RemotePath {} -UserName USER -Persistent $true",
                                 powershell_quoted(R"(\\)" + unc_host(request.addresses.front()) + "\\" + share))};
      break;
  }
  if (!parsed.durable) guide.warnings.emplace_back("durable is off, so a move can lose writes that a program has made");
  return guide;
}

}  // namespace hapair::cli
