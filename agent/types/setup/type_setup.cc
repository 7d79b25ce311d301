#include "agent/types/setup/type_setup.h"

#include <fmt/core.h>

#include "agent/types/resource_type.h"

namespace hapair::cli {

#define HAPAIR_TYPES(folder) const TypeSetup& folder##_setup();
#include "agent/types/folders.inc"
#undef HAPAIR_TYPES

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
                          const std::string& state_dir, bool on_node) {
  Review review{pair, source, {source.file(), pair.key_file, pair.run_dir, state_dir}, on_node};
  for (std::size_t p = 0; p < pools.size(); ++p) {
    review.pool = &pools[p];
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      review.key = fmt::format("pools[{}].resources[{}].parameters", p, r);
      for (const TypeSetup* setup : type_setups()) setup->check(pools[p].resources[r], review);
    }
  }
  for (const PreparationStep& step : on_node ? pending_preparation(pair, pools) : Steps()) {
    if (step.urgent) review.found.warnings.push_back("run hapair prepare, to " + step.what);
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

void keep_identity(const PoolConfig& old, PlannedPool& pool) {
  for (const ResourceConfig& resource : old.resources) {
    for (const TypeSetup* setup : type_setups()) {
      if (setup->service().name.empty() || setup->service().name == pool.service) setup->keep_identity(resource, pool);
    }
  }
}

ClientHelp client_help(const PoolConfig& pool) {
  std::vector<std::string> addresses;
  for (const ResourceConfig& resource : pool.resources) {
    if (const auto key = agent::namesake_of(resource).traits.address_parameter; !key.empty())
      addresses.push_back(resource.parameter(key));
  }
  const TypeSetup* setup = addresses.empty() ? nullptr : setup_of(agent::service_of(pool).service);
  for (std::size_t i = 0; setup != nullptr && i < pool.resources.size(); ++i) {
    if (ClientHelp help = setup->client_help(pool.resources[i], pool, addresses); !help.commands.empty()) return help;
  }
  return {};
}

}  // namespace hapair::cli
