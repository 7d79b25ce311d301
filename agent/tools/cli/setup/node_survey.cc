#include "agent/tools/cli/setup/node_survey.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/watchdog.h>
#include <net/if.h>
#include <netinet/in.h>
#include <unistd.h>
#include <cstdlib>

#include <algorithm>
#include <array>
#include <bit>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <string_view>

#include <netdb.h>
#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/config/own_bmc.h"
#include "agent/storage/mount_table.h"
#include "agent/tools/cli/setup/early_boot_survey.h"
#include "agent/tools/cli/setup/network_managers.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/config/keys.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {
namespace {

namespace fs = std::filesystem;

// Maps each network interface to its RDMA device.
std::map<std::string, std::string> rdma_devices(const fs::path& sys) {
  std::map<std::string, std::string> devices;
  const fs::path all = sys / "class/infiniband";
  for (const std::string& device : names_in(all)) {
    for (const std::string& interface : names_in(all / device / "device/net")) devices[interface] = device;
    // This exists for RoCE and iWARP devices, including soft ones.
    const std::string interface = value_in(all / device / "ports/1/gid_attrs/ndevs/0");
    if (!interface.empty()) devices[interface] = device;
  }
  return devices;
}

std::set<std::string> with_default_route(const fs::path& proc) {
  std::set<std::string> interfaces;
  std::ifstream routes(proc / "net/route");
  for (std::string line; std::getline(routes, line);) {
    const std::size_t tab = line.find('\t');
    if (tab != std::string::npos && line.substr(tab + 1).starts_with("00000000\t"))
      interfaces.insert(line.substr(0, tab));
  }
  return interfaces;
}

// Empty for a link-local address, which the partner cannot use without a zone.
std::string address_of(const sockaddr& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (address.sa_family == AF_INET) {
    const in_addr& ip = reinterpret_cast<const sockaddr_in&>(address).sin_addr;
    return ::inet_ntop(AF_INET, &ip, text.data(), text.size());
  }
  if (address.sa_family != AF_INET6) return "";
  const in6_addr& ip = reinterpret_cast<const sockaddr_in6&>(address).sin6_addr;
  if (IN6_IS_ADDR_LINKLOCAL(&ip)) return "";
  return ::inet_ntop(AF_INET6, &ip, text.data(), text.size());
}

std::uint8_t prefix_length_of(const sockaddr& mask) {
  if (mask.sa_family == AF_INET) {
    return static_cast<std::uint8_t>(std::popcount(reinterpret_cast<const sockaddr_in&>(mask).sin_addr.s_addr));
  }
  int bits = 0;
  for (const std::uint8_t byte : reinterpret_cast<const sockaddr_in6&>(mask).sin6_addr.s6_addr)
    bits += std::popcount(byte);
  return static_cast<std::uint8_t>(bits);
}

std::vector<FoundInterface> interfaces_of(const fs::path& root) {
  const auto rdma = rdma_devices(root / "sys");
  const auto default_routes = with_default_route(root / "proc");
  std::vector<FoundInterface> found;
  ifaddrs* raw = nullptr;
  if (::getifaddrs(&raw) != 0) return found;
  const std::unique_ptr<ifaddrs, decltype([](ifaddrs* all) { ::freeifaddrs(all); })> all(raw);
  for (const int family : {AF_INET, AF_INET6}) {
    for (const ifaddrs* each = all.get(); each != nullptr; each = each->ifa_next) {
      const bool usable = each->ifa_addr != nullptr && each->ifa_addr->sa_family == family &&
                          (each->ifa_flags & IFF_UP) != 0 && (each->ifa_flags & IFF_LOOPBACK) == 0;
      const std::string name = each->ifa_name;
      const std::string address = usable ? address_of(*each->ifa_addr) : "";
      if (address.empty() || std::ranges::find(found, name, &FoundInterface::name) != found.end()) continue;
      const auto on_port = rdma.find(port_of(root, name));
      const std::string device = on_port == rdma.end() ? "" : on_port->second;
      const std::uint8_t prefix_length = prefix_length_of(*each->ifa_netmask);
      found.push_back({name, address, device, default_routes.contains(name),
                       survey_early_boot(root, name, prefix_length, device), prefix_length});
      found.back().early_boot_change = change_for_early_boot(root, name);
    }
  }
  return found;
}

// Prefixes of /dev/disk/by-id names: those that mark a local disk, and the usable ones in order of preference.
constexpr std::array<std::string_view, 3> kLocal{"ata-", "usb-", "nvme-"};
constexpr std::array<std::string_view, 4> kNames{"dm-uuid-mpath-", "wwn-", "scsi-", "virtio-"};

std::string file_system_on(const fs::path& root, const std::string& number) {
  std::ifstream data(root / "run/udev/data" / ("b" + number));
  constexpr std::string_view kType = "E:ID_FS_TYPE=";
  for (std::string line; std::getline(data, line);) {
    if (line.starts_with(kType)) return line.substr(kType.size());
  }
  return "";
}

bool is_used(const fs::path& sys, const std::string& device, const std::set<std::string>& mounted) {
  const fs::path block = sys / "class/block" / device;
  if (mounted.contains(value_in(block / "dev")) || !names_in(block / "holders").empty()) return true;
  // For a whole disk, check its partitions too.
  return std::ranges::any_of(names_in(block), [&](const std::string& part) {
    return part.starts_with(device) && mounted.contains(value_in(block / part / "dev"));
  });
}

std::vector<FoundDisk> disks_of(const fs::path& root) {
  const fs::path by_id = root / "dev/disk/by-id";
  std::set<std::string> mounted;
  for (const agent::MountEntry& mount : agent::read_mount_table("self", root / "proc")) mounted.insert(mount.number);
  struct Named {
    std::string name;
    std::size_t rank = kNames.size();
    bool local = false;
  };
  std::map<std::string, Named> devices;  // by the kernel's name
  for (const std::string& name : names_in(by_id)) {
    std::error_code error;
    const std::string device = fs::read_symlink(by_id / name, error).filename();
    if (error) continue;
    Named& named = devices[device];
    const auto begins = [&name](std::string_view with) { return name.starts_with(with); };
    named.local = named.local || std::ranges::any_of(kLocal, begins);
    const auto rank = static_cast<std::size_t>(std::ranges::find_if(kNames, begins) - kNames.begin());
    if (rank < named.rank) named = {name, rank, named.local};
  }
  std::vector<FoundDisk> disks;
  for (const auto& [device, named] : devices) {
    if (named.local || named.name.empty() || is_used(root / "sys", device, mounted)) continue;
    const fs::path block = root / "sys/class/block" / device;
    const std::uint64_t count = parse_number<std::uint64_t>(value_in(block / "size")).value_or(0);
    disks.push_back({"/dev/disk/by-id/" + named.name, count * 512, file_system_on(root, value_in(block / "dev"))});
  }
  std::ranges::sort(disks, {}, &FoundDisk::path);
  return disks;
}

std::vector<std::string> fence_agents_of(const fs::path& root) {
  // Agents of Pacemaker and hapair that cannot switch power themselves.
  constexpr std::array<std::string_view, 3> kNone{"fence_hapair", "fence_legacy", "fence_watchdog"};
  std::vector<std::string> agents = names_in(root / "usr/sbin");
  std::erase_if(agents, [&](const std::string& name) {
    return !name.starts_with("fence_") || std::ranges::find(kNone, name) != kNone.end();
  });
  return agents;
}

// Skips softdog, whose identity is "Software Watchdog", because it cannot reset a hung kernel.
std::string hardware_watchdog_of(const fs::path& root) {
  const fs::path all = root / "sys/class/watchdog";
  for (const std::string& name : names_in(all)) {
    const std::string identity = value_in(all / name / "identity");
    if (!identity.empty() && !identity.starts_with("Software")) return "/dev/" + name;
  }
  return {};
}

}  // namespace

std::chrono::seconds shortest_watchdog_timeout(const std::string& device, const std::string& root) {
  const std::string name = fs::path(device).filename();
  const fs::path folder = fs::path(root) / "sys/class/watchdog" / (name == "watchdog" ? "watchdog0" : name);
  const auto number = [&folder](const char* file) { return std::strtoul(value_in(folder / file).c_str(), nullptr, 0); };
  const unsigned long options = number("options");  // missing in Linux 6.1
  const bool fixed = options != 0 && (options & WDIOF_SETTIMEOUT) == 0;
  const double longest_ms = ccm::definition_of("ccm.watchdog.timeout_ms").max;
  return std::chrono::seconds(
      std::min(number(fixed ? "timeout" : "min_timeout"), static_cast<unsigned long>(longest_ms / 1000)));
}

std::map<std::string, std::string> own_addresses() {
  std::map<std::string, std::string> addresses;
  ifaddrs* raw = nullptr;
  if (::getifaddrs(&raw) != 0) return addresses;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> all(raw, ::freeifaddrs);
  for (const ifaddrs* each = all.get(); each != nullptr; each = each->ifa_next) {
    std::array<char, NI_MAXHOST> text{};
    if (each->ifa_addr != nullptr &&
        ::getnameinfo(each->ifa_addr, sizeof(sockaddr_in6), text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0)
      addresses.try_emplace(normal_address(text.data()), each->ifa_name);
  }
  return addresses;
}

std::string own_bmc_address() {
  const std::string program = agent::program_named("ipmitool");
  if (program.empty()) return {};
  return agent::bmc_address_in(agent::run_tool({program, "lan", "print"}, std::chrono::seconds(20)).out);
}

NodeSurvey survey_node(const std::string& root) {
  const fs::path top = root.empty() ? "/" : root;
  NodeSurvey survey;
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) survey.host = host.data();
  survey.host = survey.host.substr(0, survey.host.find('.'));
  survey.interfaces = interfaces_of(top);
  survey.addresses = own_addresses();
  survey.disks = disks_of(top);
  survey.fence_agents = fence_agents_of(top);
  survey.watchdog = hardware_watchdog_of(top);
  if (!survey.watchdog.empty()) survey.watchdog_floor = shortest_watchdog_timeout(survey.watchdog, top);
  return survey;
}

}  // namespace hapair::cli
