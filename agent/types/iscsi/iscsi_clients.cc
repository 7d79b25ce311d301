#include "agent/types/iscsi/iscsi_clients.h"

#include <fmt/core.h>
#include "agent/storage/block_device.h"
#include "agent/types/address/address_setup.h"
#include "agent/types/block/target_settings.h"
#include "agent/types/files/settings.h"
#include "agent/types/iscsi/chap_file.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::cli {
namespace {

class IscsiGuide {
 public:
  IscsiGuide(const agent::ResourceConfig& resource, const ClientRequest& request)
      : request_(request),
        target_(block::parse_iscsi_target(resource.settings())),
        portals_(portals_of(resource, request.addresses)),
        chap_prompts_(chap_prompts(resource)),
        has_chap_(has_chap(resource)),
        is_mutual_(has_mutual_chap(resource)) {}

  ClientGuide make() {
    if (!target_.open) add("# The target admits only its listed initiators. Add each host with hapair share add.");
    switch (request_.kind) {
      case ClientKind::proxmox:
        add_proxmox();
        break;
      case ClientKind::libvirt:
        add_libvirt();
        break;
      case ClientKind::esxi:
        add_esxi();
        break;
      case ClientKind::windows:
        add_windows();
        return guide_;
    }
    add_hypervisor_timeouts(request_, guide_);
    return guide_;
  }

 private:
  static std::string host_of(const std::string& portal) {
    std::string host = portal.substr(0, portal.rfind(':'));
    std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
    return host;
  }
  static std::string port_of(const std::string& portal) { return portal.substr(portal.rfind(':') + 1); }
  void add(std::string step) { guide_.steps.push_back(std::move(step)); }

  // Both create open-iscsi's records themselves, from its defaults.
  void add_open_iscsi_defaults() {
    add("# First, set these in /etc/iscsi/iscsid.conf on each host:");
    add("#   node.session.iscsi.DefaultTime2Wait = 0");
    if (has_chap_) add("#   node.session.auth.authmethod = CHAP, and node.session.auth.username and .password");
    if (is_mutual_) add("#   node.session.auth.username_in and .password_in, to authenticate the target");
    if (portals_.size() > 1) {
      for (std::string& line : files::split_trimmed(kMultipathAdvice, "\n")) add(std::move(line));
      return;
    }
    add("#   node.conn[0].timeo.noop_out_timeout = 25");
    add(fmt::format("#   node.session.timeo.replacement_timeout = {}", request_.timeout_s));
  }

  void add_proxmox() {
    add_open_iscsi_defaults();
    add(fmt::format("pvesm add iscsi {} --portal {} --target {} --content none", request_.pool,
                    shell_quoted(portals_.front()), shell_quoted(target_.name)));
    add("# Then add a shared LVM storage on the LUN.");
    add(R"(# Do not use "ZFS over iSCSI". It adds LUNs with targetcli, which hapair's next monitor removes.)");
  }

  void add_libvirt() {
    add_open_iscsi_defaults();
    add(fmt::format("virsh pool-define-as {} iscsi --source-host {} --source-dev {} --target /dev/disk/by-path",
                    request_.pool, shell_quoted(host_of(portals_.front())), shell_quoted(target_.name)));
    if (const std::string port = port_of(portals_.front()); port != "3260")
      add(fmt::format("# With virsh pool-edit, add port='{}' to the element host.", port));
    add(fmt::format("virsh pool-autostart {0} && virsh pool-start {0}", request_.pool));
  }

  void add_esxi() {
    add("esxcli iscsi software set --enabled true");
    add(R"(adapter=$(esxcli iscsi adapter list | awk '$2 == "iscsi_vmk" {print $1}'))");
    for (const std::string& prompt : chap_prompts_) add(prompt);
    const std::string set_chap = R"(esxcli iscsi adapter auth chap set --adapter "$adapter" --level required )";
    if (has_chap_) add(set_chap + R"(--direction uni --authname "$chap_user" --secret "$chap_secret")");
    if (is_mutual_) add(set_chap + R"(--direction mutual --authname "$target_user" --secret "$target_secret")");
    for (const std::string& portal : portals_)
      add(fmt::format(R"(esxcli iscsi adapter discovery statictarget add --adapter "$adapter" --address {} --name {})",
                      shell_quoted(portal), shell_quoted(target_.name)));
    add(R"(esxcli storage core adapter rescan --adapter "$adapter")");
    for (const block::Disk& disk : target_.disks) {
      const auto device = agent::BlockDevice::at(disk.device);
      std::string bytes = device ? device->whole_disk().value_or(*device).attribute("queue/logical_block_size") : "";
      if (disk.block_bytes != 0) bytes = std::to_string(disk.block_bytes);
      if (bytes.empty()) add(fmt::format("# Check that {} has 512-byte blocks; it is not active here.", disk.device));
      if (!bytes.empty() && bytes != "512")
        guide_.warnings.push_back(
            fmt::format("LUN {} has blocks of {} bytes, but older versions of ESXi need 512", disk.number, bytes));
    }
  }

  void add_windows() {
    const bool multipath = portals_.size() > 1;
    add("Set-Service MSiSCSI -StartupType Automatic; Start-Service MSiSCSI");
    if (multipath) {
      add("# Install the feature Multipath-IO first.");
      add("Enable-MSDSMAutomaticClaim -BusType iSCSI");
      add(fmt::format("Set-MPIOSetting -NewPDORemovePeriod {}", request_.timeout_s));
    } else {
      add(fmt::format(
          R"(Get-Item 'HKLM:\SYSTEM\CurrentControlSet\Control\Class\{{4d36e97b-e325-11ce-bfc1-08002be10318}}\0*\Parameters')"
          " | Where-Object Property -Contains MaxRequestHoldTime | Set-ItemProperty -Name MaxRequestHoldTime -Value {}",
          request_.timeout_s));
    }
    add(fmt::format(R"(Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\Disk -Name TimeOutValue -Value {})",
                    request_.timeout_s));
    add("# Restart Windows, so that these apply. Then:");
    if (is_mutual_) add("Set-IscsiChapSecret -ChapSecret (Read-Host 'CHAP secret of the target')");
    if (has_chap_) add("$user = Read-Host 'CHAP user'; $secret = Read-Host 'CHAP secret'");
    const std::string chap = fmt::format(" -AuthenticationType {} -ChapUsername $user -ChapSecret $secret",
                                         is_mutual_ ? "MUTUALCHAP" : "ONEWAYCHAP");
    for (const std::string& portal : portals_) {
      const std::string place = fmt::format("-TargetPortalAddress {} -TargetPortalPortNumber {}",
                                            powershell_quoted(host_of(portal)), port_of(portal));
      add("New-IscsiTargetPortal " + place);
      add(fmt::format("Connect-IscsiTarget -NodeAddress {} {} -IsPersistent $true{}{}", powershell_quoted(target_.name),
                      place, multipath ? " -IsMultipathEnabled $true" : "", has_chap_ ? chap : ""));
    }
    check_windows_secrets();
    if (target_.reservation_folder.empty())
      guide_.warnings.push_back(fmt::format(
          "a failover cluster cannot use this pool, because {}; give it a place for its reservations",
          target_.refuses_reservations ? "it refuses SCSI reservations" : "a move loses SCSI reservations"));
  }

  void check_windows_secrets() {
    constexpr std::size_t kShortest = 12;
    constexpr std::size_t kLongest = 16;
    const auto chap = block::read_chap_file(target_.chap_file);
    if (!chap) return add("# Check that each CHAP secret has 12 to 16 characters.");
    const auto fits = [](const std::string& secret) {
      return secret.empty() || (secret.size() >= kShortest && secret.size() <= kLongest);
    };
    if (!fits(chap->secret) || !fits(chap->target_secret))
      guide_.warnings.push_back("Windows takes only CHAP secrets of 12 to 16 characters; change " + target_.chap_file);
  }

  const ClientRequest& request_;
  block::Target target_;
  std::vector<std::string> portals_;
  std::vector<std::string> chap_prompts_;
  bool has_chap_;
  bool is_mutual_;
  ClientGuide guide_;
};

}  // namespace

bool has_chap(const agent::ResourceConfig& target) {
  return !target.parameter("chap_file").empty() || !target.parameter("incoming_username").empty();
}

bool has_mutual_chap(const agent::ResourceConfig& target) {
  const auto chap = block::read_chap_file(target.parameter("chap_file"));
  return chap && !chap->target_user.empty();
}

std::vector<std::string> chap_prompts(const agent::ResourceConfig& target) {
  if (!has_chap(target)) return {};
  std::vector prompts{shell_prompt("CHAP user and secret", "chap_user chap_secret")};
  if (has_mutual_chap(target))
    prompts.push_back(shell_prompt("CHAP user and secret of the target", "target_user target_secret"));
  return prompts;
}

std::vector<std::string> portals_of(const agent::ResourceConfig& target, const std::vector<std::string>& addresses) {
  std::vector<std::string> portals;
  if (target.is("iscsi-target")) portals = block::parse_iscsi_target(target.settings()).portals;
  if (!portals.empty()) return portals;
  for (const std::string& address : addresses) portals.push_back(in_brackets(address) + ":3260");
  return portals;
}

ClientGuide iscsi_guide(const agent::ResourceConfig& target, const ClientRequest& request) {
  return IscsiGuide(target, request).make();
}

}  // namespace hapair::cli
