#include "agent/types/setup/type_setup.h"

#include <fmt/core.h>
#include <algorithm>
#include <nlohmann/json.hpp>

#include "agent/storage/pool_disks.h"
#include "agent/types/pool_usages.h"
#include "agent/types/resource_type.h"

namespace hapair::cli {

#define HAPAIR_TYPES(folder) const TypeSetup& folder##_setup();
#include "agent/types/folders.inc"
#undef HAPAIR_TYPES

namespace {

bool has_planned_storage(const PoolConfig& old, const PlannedPool& pool) {
  using Kind = agent::Usage::Kind;
  const agent::Usages usages = agent::data_usages(old);
  const auto drbd = std::ranges::find(usages, Kind::replica, &agent::Usage::kind);
  if ((drbd == usages.end()) != pool.drbd.empty()) return false;
  if (drbd != usages.end() && !agent::same_device(drbd->name, pool.drbd) &&
      old.resources.front().parameter("disk") != pool.drbd)
    return false;
  if (!pool.zfs.empty() && !pool.is_block) return std::ranges::count(usages, pool.storage()) > 0;
  // A new DRBD device gets its number from the pool's place in the list.
  if (drbd != usages.end() && pool.device == pool.drbd_device) return true;
  const auto first = std::ranges::find(usages, Kind::device, &agent::Usage::kind);
  return first != usages.end() && agent::same_device(first->name, pool.block_device());
}

}  // namespace

std::vector<std::string> service_addresses(const PoolConfig& pool) {
  std::vector<std::string> addresses;
  for (const ResourceConfig& resource : pool.resources) {
    if (const auto key = agent::namesake_of(resource).traits.address_parameter; !key.empty())
      addresses.push_back(resource.parameter(key));
  }
  return addresses;
}

const std::vector<const TypeSetup*>& type_setups() {
  static const std::vector<const TypeSetup*> kSetups{
#define HAPAIR_TYPES(folder) &folder##_setup(),
#include "agent/types/folders.inc"
#undef HAPAIR_TYPES
  };
  return kSetups;
}

const TypeSetup* setup_of(std::string_view service) {
  for (const TypeSetup* setup : type_setups()) {
    if (!service.empty() && setup->service().name == service) return setup;
  }
  return nullptr;
}

CheckFindings check_types(const ccm::PairConfig& pair, const agent::PoolList& pools, const ccm::ConfigSource& source,
                          const std::string& state_dir, ReviewDepth depth) {
  Review review{pair, source, {source.file(), pair.key_file, pair.run_dir, state_dir}, depth};
  for (std::size_t p = 0; p < pools.size(); ++p) {
    review.pool = &pools[p];
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      review.key = fmt::format("pools[{}].resources[{}].parameters", p, r);
      for (const TypeSetup* setup : type_setups()) setup->check(pools[p].resources[r], review);
    }
  }
  return review.found;
}

Steps pending_preparation(const ccm::PairConfig& pair, const agent::PoolList& pools) {
  Steps steps = module_steps(pools);
  for (const TypeSetup* setup : type_setups()) setup->prepare(pair, pools, steps);
  return steps;
}

Steps pending_cleanup(const agent::PoolList& pools) {
  Steps steps;
  for (const TypeSetup* setup : type_setups()) setup->clean_up(pools, steps);
  return steps;
}

NewStorage new_storage(const PoolConfig& pool, const std::string& disk, std::uint64_t bytes) {
  NewStorage storage{&pool, disk, bytes};
  for (const ResourceConfig& resource : pool.resources) {
    for (const TypeSetup* setup : type_setups()) setup->create_storage(resource, storage);
  }
  return storage;
}

std::string pool_text(Recipe recipe) {
  for (const TypeSetup* setup : type_setups()) setup->add_resources(recipe);
  if (const TypeSetup* setup = setup_of(recipe.pool.service)) setup->add_service(recipe);
  return fmt::format("    {{\n      \"name\": {},\n      \"home\": {},\n      \"resources\": [\n{}\n      ]\n    }}",
                     in_json(recipe.pool.name), in_json(recipe.pool.home), comma_lines(recipe.resources));
}

bool keep_identity(const PoolConfig& old, PlannedPool& pool) {
  const bool same_storage = has_planned_storage(old, pool);
  for (const ResourceConfig& resource : old.resources) {
    for (const TypeSetup* setup : type_setups()) {
      const std::string_view service = setup->service().name;
      if (service.empty() || (same_storage && service == pool.service)) setup->keep_identity(resource, pool);
    }
  }
  return same_storage;
}

std::string identity_settings(const PoolConfig& old) {
  const TypeSetup* setup = setup_of(agent::service_of(old).service);
  if (setup == nullptr) return {};
  PlannedPool pool;
  for (const ResourceConfig& resource : old.resources) setup->keep_identity(resource, pool);
  if (pool.option("serial").empty()) return {};
  return (pool.option("target").empty() ? "" : "target=" + pool.option("target") + ",") +
         "serial=" + pool.option("serial");
}

ClientHelp client_help(const PoolConfig& pool, std::int64_t timeout_s) {
  const std::vector<std::string> addresses = service_addresses(pool);
  const TypeSetup* setup = addresses.empty() ? nullptr : setup_of(agent::service_of(pool).service);
  for (std::size_t i = 0; setup != nullptr && i < pool.resources.size(); ++i) {
    if (ClientHelp help = setup->client_help(pool.resources[i], pool, addresses, timeout_s); !help.commands.empty())
      return help;
  }
  return {};
}

ClientGuide client_guide(const PoolConfig& pool, ClientKind kind, std::int64_t timeout_s) {
  const ClientRequest request{kind, pool.name.text(), timeout_s, service_addresses(pool),
                              client_help(pool, timeout_s).commands};
  const TypeSetup* setup = request.linux_commands.empty() ? nullptr : setup_of(agent::service_of(pool).service);
  for (std::size_t i = 0; setup != nullptr && i < pool.resources.size(); ++i) {
    ClientGuide guide = setup->client_guide(pool.resources[i], request);
    if (!guide.steps.empty() || !guide.warnings.empty()) return guide;
  }
  return {};
}

}  // namespace hapair::cli
