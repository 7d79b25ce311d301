#include "agent/types/drbd/drbd_config.h"

#include <fmt/core.h>
#include <sys/socket.h>
#include <algorithm>
#include <sstream>
#include "agent/types/config_words.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {
namespace {

constexpr int kFirstDrbdPort = 7700;
constexpr int kHighestPort = 65535;
constexpr int kHighestMinor = 9999;

// -1 unless the text is a plain decimal number.
int number_in(const std::string& text) {
  const int number = parse_number<int>(text).value_or(-1);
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

DrbdConfig drbd_in(const ResourceConfig& resource) {
  const std::string disk = resource.parameter("disk");
  const std::string addresses = resource.parameter("addresses");
  const std::string port = resource.parameter("port");
  const int minor = number_in(resource.parameter("minor"));
  return DrbdConfig{.resource = resource.parameter("resource"),
                    .minor = minor,
                    .program = resource.program,
                    .disk = disk.starts_with('/') ? disk : value_for(disk, resource.node),
                    .partner_disk = disk.starts_with('/') ? disk : value_for(disk, resource.partner),
                    .address = value_for(addresses, resource.node),
                    .partner_address = value_for(addresses, resource.partner),
                    .port = port.empty() ? kFirstDrbdPort + std::min(minor, kHighestMinor) : number_in(port),
                    .verify_partner = resource.parameter("verify_partner") == "true"};
}

class Drbd final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    const DrbdConfig drbd = drbd_in(resource);
    return {{Usage::Kind::replica, resource.type != kDrbdType ? "" : drbd.disk.empty() ? drbd.resource : drbd.disk}};
  }
  Usages provided_storage(const ResourceConfig& resource) const override {
    if (resource.type != kDrbdType) return {};
    const DrbdConfig drbd = drbd_in(resource);
    return {{Usage::Kind::device, drbd.device()}, {Usage::Kind::device, "/dev/drbd/by-res/" + drbd.resource}};
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void check_parameters(const ResourceConfig& resource, ccm::ConfigObject& object) const override {
    if (resource.type != kDrbdType) return;
    const DrbdConfig drbd = drbd_in(resource);
    const auto require = [&](bool valid, const char* parameter, const std::string& allowed) {
      if (!valid)
        object.problems().add(object.path("parameters") + "." + parameter, in_quotes(resource.parameter(parameter)),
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
  Usages exclusive_names(const ResourceConfig& resource) const override {
    if (resource.type != kDrbdType) return {};
    const DrbdConfig drbd = drbd_in(resource);
    Usages names{{Usage::Kind::name, "the DRBD name " + drbd.resource}, {Usage::Kind::name, drbd.device()}};
    if (drbd.disk.empty()) return names;
    for (const std::string& name :
         {drbd.disk + " on " + resource.node.text(), drbd.partner_disk + " on " + resource.partner.text(),
          "port " + std::to_string(drbd.port)})
      names.push_back({Usage::Kind::name, name});
    return names;
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override { rehearsal.run_agent(resource); }
};

}  // namespace

Types drbd_types() {
  static const Drbd kType({.name = "drbd",
                           .software = {{Need::Kind::program, "drbdadm", "drbd-utils"}, {Need::Kind::module, "drbd"}},
                           .live_parameters = {"verify_partner"},
                           .fits_gate = true});
  return {&kType};
}

std::optional<DrbdConfig> drbd_of(const PoolConfig& pool) {
  const auto resource = std::ranges::find(pool.resources, kDrbdType, &ResourceConfig::type);
  return resource == pool.resources.end() ? std::nullopt : std::optional(drbd_in(*resource));
}

bool has_drbd_pool(const PoolList& pools) {
  return std::ranges::any_of(pools, [](const PoolConfig& pool) { return drbd_of(pool).has_value(); });
}

bool changes_replication(const PoolList& active, const PoolList& next) {
  const auto identity = [](const PoolConfig& pool) {
    const auto drbd = drbd_of(pool);
    return drbd ? fmt::format("{} {} {} {} {}", drbd->resource, drbd->minor, drbd->address, drbd->partner_address,
                              drbd->port)
                : "";
  };
  return std::ranges::any_of(active, [&](const PoolConfig& pool) {
    const auto same = std::ranges::find(next, pool.name, &PoolConfig::name);
    return same != next.end() && identity(pool) != identity(*same);
  });
}

void check_drbd_order(ccm::ConfigObject& pool, const std::vector<ResourceConfig>& resources) {
  if (!resources.empty() &&
      std::ranges::count(resources.begin() + 1, resources.end(), kDrbdType, &ResourceConfig::type) > 0)
    pool.problems().add_sentence(pool.path("resources"), "a pool has at most one DRBD resource, and that comes first");
}

}  // namespace hapair::agent
