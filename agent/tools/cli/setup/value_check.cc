#include "agent/tools/cli/setup/value_check.h"

#include <fmt/core.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <set>
#include "agent/base/os/run_to_end.h"
#include "agent/config/fence_config.h"
#include "agent/tools/cli/setup/file_server_check.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/setup/plan_text.h"
#include "agent/tools/cli/setup/target_check.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

std::set<std::string> addresses_on_links(const agent::AgentConfig& config, bool of_partner) {
  std::set<std::string> addresses;
  const auto add = [&](const auto& link) {
    if (!link.address.empty()) addresses.insert(normal_address(of_partner ? link.partner_address : link.address));
  };
  std::ranges::for_each(config.pair.rails, add);
  std::ranges::for_each(config.pair.networks, add);
  return addresses;
}

std::string file_system_problem(const std::string& type) {
  const std::vector<std::string> usual{"xfs",    "ext4",      "ext3",    "ext2", "btrfs", "zfs",   "f2fs",
                                       "jfs",    "gfs2",      "ocfs2",   "nfs",  "nfs4",  "cifs",  "ceph",
                                       "none",   "glusterfs", "auto",    "vfat", "exfat", "ntfs3", "bcachefs",
                                       "lustre", "tmpfs",     "overlay", "bind"};
  const std::string loaded = read_file("/proc/filesystems", 1U << 16U).value_or("");
  if (type.empty() || type.starts_with("fuse") || std::ranges::count(usual, type) > 0 ||
      loaded.contains("\t" + type + "\n") || !agent::program_named("mount." + type).empty() ||
      !agent::program_named("mkfs." + type).empty())
    return {};
  const std::string nearest = ccm::nearest_word(type, usual);
  return fmt::format("this node knows no file system {}; {}", in_json(type),
                     nearest.empty() ? "correct it, or load its module" : "did you mean " + in_json(nearest) + "?");
}

std::string mount_point_problem(const std::string& directory) {
  constexpr std::array<std::string_view, 14> kSystem{"/",     "/bin/",  "/boot/",    "/dev/",  "/etc/",
                                                     "/lib/", "/proc/", "/run/",     "/sbin/", "/sys/",
                                                     "/usr/", "/var/",  "/var/lib/", "/root/"};
  if (directory.ends_with(' ')) return "the path ends with a space; remove it";
  if (!directory.starts_with('/') ||
      std::ranges::count(kSystem, std::filesystem::path("/." + directory + "/").lexically_normal().string()) == 0)
    return {};
  return not_allowed(directory, "a folder of the pool's own, such as /srv/pool-a; the system needs this one");
}

std::string service_address_problem(const agent::AgentConfig& config, const agent::ResourceConfig& resource) {
  const std::string address = normal_address(resource.parameter("ip"));
  for (const bool of_partner : {false, true}) {
    if (addresses_on_links(config, of_partner).contains(address))
      return fmt::format("{} is the link address of {}; a pool needs an address of its own", address,
                         (of_partner ? config.pair.partner : config.pair.node).view());
  }
  const std::string given = resource.parameter("cidr_netmask");
  int length = 0;
  const bool numeric =
      std::from_chars(given.data(), given.data() + given.size(), length).ptr == given.data() + given.size();
  const int family = ccm::family_of(address);
  if (!numeric || length == 0 || family == AF_UNSPEC || length >= (family == AF_INET ? 31 : 127)) return {};
  const std::string subnet = subnet_of(address, length);
  const bool broadcast = family == AF_INET && address == broadcast_of(address, length);
  if (!broadcast && !subnet.starts_with(address + "/")) return {};
  return fmt::format("{} is the {} address of {}; choose a host address", address, broadcast ? "broadcast" : "network",
                     subnet);
}

std::string initiators_problem(const agent::ResourceConfig& resource) {
  if (resource.parameter("implementation") != "lio-t") return {};
  for (const std::string& name : parts_of(resource.parameter("allowed_initiators"), ' ')) {
    if (name.contains(',') || !(name.starts_with("iqn.") || name.starts_with("eui.") || name.starts_with("naa.")))
      return not_allowed(name,
                         "initiator names from /etc/iscsi/initiatorname.iscsi, separated by spaces; LIO cannot "
                         "select clients by address");
  }
  return {};
}

std::string gateway_problem(const agent::ResourceConfig& resource) {
  const std::string gateway = normal_address(resource.parameter("gateway"));
  const int length = std::atoi(resource.parameter("cidr_netmask").c_str());
  if (gateway.empty() || gateway.starts_with("fe80:") || length == 0) return {};
  const std::string subnet = subnet_of(resource.parameter("ip"), length);
  return subnet_of(gateway, length) == subnet ? "" : not_allowed(gateway, "a router in " + subnet);
}

// Pairs of a parameter and its problem, which may be empty.
std::vector<std::pair<const char*, std::string>> value_problems(const agent::AgentConfig& config,
                                                                const agent::ResourceConfig& resource) {
  if (resource.type == "address")
    return {{"ip", service_address_problem(config, resource)}, {"gateway", gateway_problem(resource)}};
  if (resource.type == "ocf:heartbeat:IPaddr2") return {{"ip", service_address_problem(config, resource)}};
  if (resource.type == "ocf:heartbeat:Filesystem")
    return {{"fstype", file_system_problem(resource.parameter("fstype"))},
            {"directory", mount_point_problem(resource.parameter("directory"))}};
  if (resource.type == "ocf:heartbeat:iSCSITarget") return {{"allowed_initiators", initiators_problem(resource)}};
  return {};
}

bool is_missing_file(const std::string& path) { return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT; }

}  // namespace

CheckFindings check_values(const agent::AgentConfig& config) {
  CheckFindings found = check_file_servers(config);
  check_targets(config, found);
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    for (std::size_t r = 0; r < config.pools[p].resources.size(); ++r) {
      for (const auto& [parameter, problem] : value_problems(config, config.pools[p].resources[r])) {
        if (problem.empty()) continue;
        found.problems.push_back(
            config.source.remark(fmt::format("pools[{}].resources[{}].parameters.{}", p, r, parameter), problem));
      }
    }
  }
  return found;
}

std::vector<std::string> password_files(const agent::AgentConfig& config) {
  std::vector<std::string> files;
  for (const agent::FenceDeviceConfig& device : config.fencing.devices) {
    const auto file = agent::fence_option(device, "password_file");
    if (file && std::ranges::count(files, *file) == 0) files.push_back(*file);
  }
  return files;
}

std::vector<std::string> missing_password_files(const agent::AgentConfig& config) {
  std::vector<std::string> files = password_files(config);
  std::erase_if(files, std::not_fn(is_missing_file));
  return files;
}

CheckFindings check_password_files(const agent::AgentConfig& config, const std::vector<std::string>& expected) {
  CheckFindings found;
  for (const agent::FenceDeviceConfig& device : config.fencing.devices) {
    const auto file = agent::fence_option(device, "password_file");
    if (!file || !is_missing_file(*file) || std::ranges::count(expected, *file) > 0) continue;
    found.problems.push_back(
        config.source.remark(fmt::format("fencing.devices[{}].options.password_file", device.position),
                             *file + " does not exist; create it with the password and mode 0600"));
  }
  return found;
}

std::vector<std::string> link_addresses(const agent::AgentConfig& config) {
  const std::set<std::string> addresses = addresses_on_links(config, false);
  return {addresses.begin(), addresses.end()};
}

std::vector<std::string> missing_link_addresses(const agent::AgentConfig& config,
                                                const std::map<std::string, std::string>& present) {
  std::vector<std::string> addresses = link_addresses(config);
  std::erase_if(addresses,
                [&](const std::string& address) { return present.contains(address) || address.starts_with("127."); });
  return addresses;
}

std::string describes_partner(const agent::AgentConfig& config) {
  const std::map<std::string, std::string> present = own_addresses();
  if (missing_link_addresses(config, present).size() < link_addresses(config).size()) return {};
  for (const std::string& address : addresses_on_links(config, true)) {
    if (!present.contains(address)) continue;
    return config.source.remark(
        "node",
        fmt::format("this file describes {0}, but this machine has the address {2} of {1}. To set it up as {1}, "
                    "run on {0}: hapair join",
                    config.pair.node.view(), config.pair.partner.view(), address));
  }
  return {};
}

}  // namespace hapair::cli
