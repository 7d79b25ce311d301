#include "agent/config/drbd_config.h"

#include <fmt/core.h>
#include <sys/socket.h>
#include <algorithm>
#include <charconv>
#include <set>
#include <sstream>
#include <utility>
#include "agent/config/config_words.h"
#include "agent/config/fence_type.h"
#include "agent/config/ocf_program.h"

namespace hapair::agent {
namespace {

constexpr int kFirstDrbdPort = 7700;
constexpr int kHighestPort = 65535;
constexpr int kHighestMinor = 9999;

// -1 unless the text is a plain decimal number.
int number_in(const std::string& text) {
  int number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number >= 0 && std::to_string(number) == text ? number : -1;
}

// From "alpha=VALUE beta=VALUE". Empty unless the text has exactly two words.
std::string value_for(const std::string& text, const NodeName& node) {
  std::istringstream words(text);
  std::string value;
  int count = 0;
  for (std::string word; words >> word; ++count) {
    if (word.starts_with(node.text() + "=")) value = word.substr(node.view().size() + 1);
  }
  return count == 2 ? value : "";
}

bool is_plain_path(const std::string& text) { return text.starts_with("/dev/") && letters_and(text, "/._:+-"); }
bool is_plain_address(const std::string& text) { return !text.contains('%') && ccm::family_of(text) != AF_UNSPEC; }

void check_parameters(ccm::ConfigObject& root, const std::string& key, const ResourceConfig& resource,
                      const DrbdConfig& drbd) {
  const auto require = [&](bool valid, const char* parameter, const std::string& allowed) {
    if (!valid)
      root.problems().add(root.path(key + ".parameters." + parameter), in_quotes(resource.parameter(parameter)),
                          allowed);
  };
  require(PoolName::parse(drbd.resource).has_value() && drbd.resource != "all", "resource",
          std::string(kNameRule) + ", but not \"all\"");
  require(drbd.minor >= 0 && drbd.minor <= kHighestMinor, "minor", "0 to 9999");
  if (resource.parameter("disk").empty()) {
    for (const char* parameter : {"addresses", "port"})
      require(resource.parameter(parameter).empty(), parameter, "only together with disk");
    return;
  }
  require(is_plain_path(drbd.disk) && is_plain_path(drbd.partner_disk), "disk",
          "a path below /dev, or NODE=PATH for both nodes");
  require(is_plain_address(drbd.address) && is_plain_address(drbd.partner_address) &&
              drbd.address != drbd.partner_address &&
              ccm::family_of(drbd.address) == ccm::family_of(drbd.partner_address),
          "addresses", "NODE=ADDRESS for both nodes, in one address family and not link-local");
  require(drbd.port > 0 && drbd.port <= kHighestPort, "port", "1 to 65535");
}

// Only a node that has lost power or rebooted has lost its current copy.
void check_pair_can_replicate(ccm::ConfigObject& root, const AgentConfig& config) {
  const auto& devices = config.fencing.devices;
  if (config.arbiter == ArbiterKind::pacemaker) {
    root.problems().add_sentence(root.path("arbiter"),
                                 "pools on DRBD do not work under Pacemaker; use its agent ocf:linbit:drbd there");
  } else if (std::ranges::none_of(devices, switches_power) || !std::ranges::all_of(devices, [](const auto& device) {
               return switches_power(device) || is_poison(device);
             })) {
    root.problems().add_sentence(
        root.path("fencing"),
        "pools on DRBD need a fence device that switches power, and none that only blocks disks or networks");
  }
}

}  // namespace

std::optional<DrbdConfig> drbd_of(const AgentConfig& config, const PoolConfig& pool) {
  const auto resource = std::ranges::find(pool.resources, kDrbdType, &ResourceConfig::type);
  if (resource == pool.resources.end()) return std::nullopt;
  const std::string disk = resource->parameter("disk");
  const std::string addresses = resource->parameter("addresses");
  const std::string port = resource->parameter("port");
  const int minor = number_in(resource->parameter("minor"));
  return DrbdConfig{.resource = resource->parameter("resource"),
                    .minor = minor,
                    .program = ocf_program(config.places.ocf_root, *resource),
                    .disk = disk.starts_with('/') ? disk : value_for(disk, config.pair.node),
                    .partner_disk = disk.starts_with('/') ? disk : value_for(disk, config.pair.partner),
                    .address = value_for(addresses, config.pair.node),
                    .partner_address = value_for(addresses, config.pair.partner),
                    .port = port.empty() ? kFirstDrbdPort + std::min(minor, kHighestMinor) : number_in(port)};
}

bool has_drbd_pool(const AgentConfig& config) {
  return std::ranges::any_of(config.pools, [&config](const auto& pool) { return drbd_of(config, pool).has_value(); });
}

bool changes_replication(const AgentConfig& active, const AgentConfig& next) {
  const auto identity = [](const AgentConfig& config, const PoolConfig& pool) {
    const auto drbd = drbd_of(config, pool);
    return drbd ? drbd->resource + drbd->device() : "";
  };
  return std::ranges::any_of(active.pools, [&](const PoolConfig& pool) {
    const auto same = std::ranges::find(next.pools, pool.name, &PoolConfig::name);
    return same != next.pools.end() && identity(active, pool) != identity(next, *same);
  });
}

void check_drbd_pools(ccm::ConfigObject& root, const AgentConfig& config) {
  std::set<std::string> taken;
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    const PoolConfig& pool = config.pools[p];
    const auto drbd = drbd_of(config, pool);
    if (!drbd) continue;
    const std::string key = fmt::format("pools[{}].resources[0]", p);
    if (pool.resources.front().type != kDrbdType ||
        std::ranges::count(pool.resources, kDrbdType, &ResourceConfig::type) > 1) {
      root.problems().add_sentence(root.path(key), "a pool has at most one DRBD resource, and that comes first");
      continue;
    }
    if (taken.empty()) check_pair_can_replicate(root, config);
    check_parameters(root, key, pool.resources.front(), *drbd);
    for (const std::string& name : {"resource " + drbd->resource, drbd->device(), drbd->disk, drbd->partner_disk + " ",
                                    drbd->disk.empty() ? "" : fmt::format("port {}", drbd->port)}) {
      if (name.size() > 1 && !taken.insert(name).second)
        root.problems().add_sentence(root.path(key),
                                     "another pool uses the same " + name.substr(0, name.find_last_not_of(' ') + 1));
    }
  }
}

}  // namespace hapair::agent
