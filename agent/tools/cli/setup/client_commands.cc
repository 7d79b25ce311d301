#include "agent/tools/cli/setup/client_commands.h"

#include <fmt/core.h>
#include <algorithm>
#include "agent/config/block_targets.h"
#include "agent/config/config_words.h"
#include "agent/config/file_servers.h"
#include "agent/types/nfs/nfs_exports.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::cli {
namespace {

constexpr const char* kMultipathAdvice = R"(
# Install multipath-tools, put this in /etc/multipath/conf.d/hapair.conf, run "multipathd reconfigure", and use the
# device in /dev/mapper:
#   defaults {
#     find_multipaths yes
#   }
#   devices {
#     device {
#       vendor "LIO-ORG"
#       product ".*"
#       path_grouping_policy multibus
#       no_path_retry queue
#     }
#   }
)";

std::string shell_quoted(const std::string& text) {
  if (agent::letters_and(text, "/._:-")) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string in_brackets(const std::string& address) { return address.contains(':') ? "[" + address + "]" : address; }

void add_server(const agent::ResourceConfig& resource, ServiceAccess& access) {
  const std::string& agent = resource.agent;
  if (agent == "nfs-server") {
    const auto exports = files::parse_exports(agent::settings_of(resource)).exports;
    access.service = PoolService::nfs;
    access.name = exports.empty() ? resource.parameter("directory") : exports.front().path;
  } else if (agent == "smb-server") {
    const auto shares = files::parse_smb_server(agent::settings_of(resource)).shares;
    access.service = PoolService::smb;
    access.name = shares.empty() ? "SHARE" : shares.front().name;
  } else if (agent == "iscsi-target" || agent == "iSCSITarget") {
    access.service = PoolService::iscsi;
    access.name = resource.parameter("iqn");
    access.chap = !resource.parameter("chap_file").empty() || !resource.parameter("incoming_username").empty();
  } else if (agent == "nvme-target" || agent == "nvmet-subsystem") {
    access.service = PoolService::nvme;
    access.name = resource.parameter("nqn");
  } else if (agent == "nvme-port") {
    const block::NvmePort port = block::parse_nvme_port(agent::settings_of(resource));
    access.transport = port.transport;
    access.nvme_port = port.port;
  }
}

// Discovery would also log in to the other pools on that node.
std::vector<std::string> iscsi_commands(const ServiceAccess& access) {
  const std::string node = "iscsiadm --mode node --targetname " + shell_quoted(access.name);
  std::vector<std::string> commands;
  commands.reserve(access.addresses.size());
  for (const std::string& portal : access.addresses)
    commands.push_back(fmt::format("{} --portal {} --op new", node, shell_quoted(portal)));
  const auto update = [&](const char* name, const char* value) {
    commands.push_back(fmt::format("{} --op update --name {} --value {}", node, name, value));
  };
  update("node.session.iscsi.DefaultTime2Wait", "0");
  update("node.startup", "automatic");
  if (access.chap) {
    update("node.session.auth.authmethod", "CHAP");
    update("node.session.auth.username", "USER");
    update("node.session.auth.password", "SECRET");
  }
  commands.push_back(node + " --login");
  return commands;
}

}  // namespace

ServiceAccess access_to(const agent::PoolConfig& pool) {
  ServiceAccess access{.pool = pool.name.text(), .name = ""};
  std::vector<std::string> portals;
  for (const agent::ResourceConfig& resource : pool.resources) {
    add_server(resource, access);
    if (resource.kind == agent::ResourceKind::address || resource.agent == "IPaddr2")
      access.addresses.push_back(resource.parameter("ip"));
    if (const auto target = agent::target_of(resource)) portals = target->portals;
  }
  if (access.service != PoolService::iscsi) return access;
  for (std::string& address : access.addresses) address = in_brackets(address) + ":3260";
  if (!portals.empty()) access.addresses = portals;
  return access;
}

std::vector<std::string> client_commands(const ServiceAccess& access) {
  if (access.addresses.empty()) return {};
  const std::string& first = access.addresses.front();
  std::vector<std::string> commands;
  switch (access.service) {
    case PoolService::nfs:
      return {
          fmt::format("mount -t nfs {} /mnt/{}", shell_quoted(in_brackets(first) + ":" + access.name), access.pool)};
    case PoolService::smb:
      return {fmt::format("mount -t cifs {} /mnt/{} -o username=USER,hard",
                          shell_quoted("//" + first + "/" + access.name), access.pool)};
    case PoolService::iscsi:
      return iscsi_commands(access);
    case PoolService::nvme:
      commands.push_back("modprobe " + shell_quoted("nvme-" + access.transport));
      for (const std::string& address : access.addresses)
        commands.push_back(
            fmt::format("nvme connect --transport {} --traddr {} --trsvcid {} --nqn {} --reconnect-delay 1",
                        shell_quoted(access.transport), shell_quoted(address), shell_quoted(access.nvme_port),
                        shell_quoted(access.name)));
      break;
    case PoolService::none:
      break;
  }
  return commands;
}

std::string client_advice(const ServiceAccess& access) {
  if (access.addresses.size() < 2) return {};
  if (access.service == PoolService::nvme) return "\n# Linux joins the paths into one device.\n";
  return access.service == PoolService::iscsi ? kMultipathAdvice : "";
}

}  // namespace hapair::cli
