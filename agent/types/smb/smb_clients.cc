#include "agent/types/smb/smb_clients.h"

#include <fmt/core.h>
#include <algorithm>
#include "agent/types/smb/smb_settings.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {

files::SmbShare share_for_clients(const files::SmbServer& server) {
  const auto writable = std::ranges::find(server.shares, false, &files::SmbShare::read_only);
  if (writable != server.shares.end()) return *writable;
  return server.shares.empty() ? files::SmbShare{"SHARE", ""} : server.shares.front();
}

std::string smb_user_prompt() { return shell_prompt("SMB user", "smb_user"); }

ClientGuide smb_guide(const agent::ResourceConfig& server, const ClientRequest& request) {
  const files::SmbServer parsed = files::parse_smb_server(server.settings());
  const files::SmbShare chosen = share_for_clients(parsed);
  const std::string& share = chosen.name;
  ClientGuide guide{
      .warnings = {parsed.persistent_handles
                       ? "Samba calls persistent handles experimental, and keeps one for at most 300 s"
                       : "a move closes all open files, so keep virtual machines and databases on another pool"}};
  switch (request.kind) {
    case ClientKind::proxmox:
      guide.steps = {"# Without the option hard, Proxmox mounts soft, and a move fails a running backup.",
                     smb_user_prompt(),
                     fmt::format(R"(pvesm add cifs {} --server {} --share {} --username "$smb_user" --password )"
                                 "--content backup --options hard",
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
                     fmt::format("New-SmbMapping -LocalPath Z: -RemotePath {} -Persistent $true "
                                 "-UserName (Read-Host 'SMB user')",
                                 powershell_quoted(R"(\\)" + unc_host(request.addresses.front()) + "\\" + share))};
      break;
  }
  if (chosen.read_only && chosen.writers.empty()) guide.warnings.push_back("the share " + share + " is read-only");
  if (!parsed.durable) guide.warnings.emplace_back("durable is off, so a move can lose writes that a program has made");
  return guide;
}

}  // namespace hapair::cli
