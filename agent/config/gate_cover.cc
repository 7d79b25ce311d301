#include "agent/config/gate_cover.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "agent/types/drbd/drbd_config.h"
#include "agent/types/resource_type.h"
#include "agent/types/served_storage.h"

namespace hapair::agent {
namespace {

std::string bypass_of(const ResourceConfig& resource, const Lines& addresses, const Usages& provided) {
  const ResourceType& type = type_of(resource);
  if (!type.traits.fits_gate) return "may reach clients or disks in ways that hapair does not know";
  if (type.hides_clients(resource)) return "uses RDMA, which bypasses the kernel's filters";
  for (const std::string& address : type.listen_addresses(resource)) {
    if (std::ranges::count(addresses, address) == 0)
      return "listens on " + address + ", which is not the pool's address";
  }
  for (const Usage& usage : type.usages(resource)) {
    const auto has_it = [&usage](const Usage& storage) { return is_named_in(storage, usage.name); };
    if (usage.kind == Usage::Kind::device && !usage.name.empty() && std::ranges::none_of(provided, has_it))
      return "uses " + usage.name + ", which is not the name of the pool's DRBD device or of a volume on it";
  }
  return {};
}

}  // namespace

std::string gate_bypass(const PoolConfig& pool) {
  if (!drbd_of(pool)) return pool.name.text() + " is not on DRBD";
  const Lines addresses = gated_addresses(pool);
  Usages provided;
  for (const ResourceConfig& resource : pool.resources) {
    if (const std::string why = bypass_of(resource, addresses, provided); !why.empty())
      return fmt::format("{}/{} {}", pool.name.view(), resource.name, why);
    std::ranges::move(type_of(resource).provided_storage(resource), std::back_inserter(provided));
  }
  return {};
}

std::vector<std::string> gated_addresses(const PoolConfig& pool) {
  Lines addresses;
  for (const ResourceConfig& resource : pool.resources) {
    const std::string_view parameter = type_of(resource).traits.address_parameter;
    if (!parameter.empty()) addresses.push_back(resource.parameter(parameter));
  }
  return addresses;
}

std::string gate_bypass(const PoolList& pools) {
  for (const PoolConfig& pool : pools) {
    if (std::string why = gate_bypass(pool); !why.empty()) return why;
  }
  return {};
}

bool uses_gate(const AgentConfig& config) {
  return config.arbiter == ArbiterKind::mailbox && !config.pools.empty() && gate_bypass(config.pools).empty();
}

}  // namespace hapair::agent
