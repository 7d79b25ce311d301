// `hapair pool add` and `hapair pool remove`.
#include <fmt/core.h>
#include <algorithm>
#include <memory>
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/setup/lasting_names.h"
#include "agent/tools/cli/setup/pool_plan.h"
#include "agent/tools/cli/setup/protection_plan.h"
#include "agent/tools/render/answer.h"
#include "agent/types/drbd/drbd_setup.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

struct PoolEditOptions {
  ApplyOptions apply;
  std::string pool;
  std::vector<std::string> without;
};

TextPath pool_path(const agent::AgentConfig& config, const std::string& name) {
  const auto pool = std::ranges::find_if(config.pools, [&name](const auto& each) { return each.name.view() == name; });
  return {"pools", std::to_string(pool - config.pools.begin())};
}

Exit add_pool_to_pair(const Common& common, const PoolEditOptions& options) {
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  PairPlan plan;
  plan.pair = pair->own.pair;
  plan.node = pair->own.node;
  plan.partner = pair->partner.name();
  const ccm::RailConfig& rail = pair->config.pair.rails.front();
  plan.links.push_back({.name = rail.name.text(), .address = rail.address, .partner_address = rail.partner_address});
  auto pool = take_pool(options.pool, plan);
  if (pool && !pool->drbd.empty()) {
    plan.first_drbd_minor = drbd_minor_for(pair->config.pools, pool->name, plan.first_drbd_minor);
    pool = take_pool(options.pool, plan);
  }
  if (!pool) return complain(common, {Exit::usage, pool.error()});
  const auto on_partner = [&](const std::string& path) {
    return options.apply.partner_down ? path : pair->partner.lasting_path(path);
  };
  use_lasting_replica_names(plan.node, plan.partner, on_partner, *pool);
  for (const agent::PoolConfig& old : pair->config.pools) {
    if (old.name.view() == pool->name) keep_identity(old, *pool);
  }
  plan.pools.push_back(*pool);
  std::vector<std::string> notes;
  if (options.without.empty()) plan_reservations(system_probes(), plan, notes);
  const std::string entry = pool_text(plan, plan.pools.front());
  ConfigText file(pair->text);
  // An interrupted run has added the same entry already.
  if (const std::string old = file.value(pool_path(pair->config, pool->name)); old.empty()) {
    file.append({"pools"}, entry);
  } else if (parse_config_text(old) != parse_config_text(entry)) {
    return complain(common,
                    {Exit::failed, fmt::format("the pool {} exists with other settings. To change it, edit {} and "
                                               "run: hapair apply",
                                               pool->name, common.config)});
  }
  auto request = request_for(common, *pair, file.text());
  if (!pool->service.empty())
    notes.push_back("To show the commands for a client, run: hapair pool connect " + pool->name);
  for (const std::string& command : first_copy_commands(plan.pools)) notes.push_back("Next, run: " + command);
  if (request) request->notes.insert(request->notes.end(), notes.begin(), notes.end());
  return apply_request(common, *pair, request, options.apply);
}

std::string identity_note(const agent::AgentConfig& config, const std::string& name) {
  for (const agent::PoolConfig& old : config.pools) {
    const std::string settings = old.name.view() == name ? identity_settings(old) : "";
    if (!settings.empty())
      return fmt::format(" To show clients the same {} later, add it with {}",
                         agent::service_of(old).serves_blocks ? "disk" : "file system", settings);
  }
  return {};
}

// Either node may still have the pool after an interrupted run.
bool is_known_pool(const Common& common, const PairContact& pair, const std::string& name) {
  const OptionalStatus status = optional_status(common);
  return ConfigText(pair.text).has(pool_path(pair.config, name)) || std::ranges::count(pair.theirs.pools, name) > 0 ||
         (status && std::ranges::count(status->pools(), name, &control::v1::PoolStatus::name) > 0);
}

Exit remove_pool_from_pair(const Common& common, const PoolEditOptions& options) {
  const auto pair = contact_pair(common, options.apply);
  if (!pair) return complain(common, pair.error());
  if (!is_known_pool(common, *pair, options.pool))
    return complain(common, {Exit::failed, "there is no pool " + options.pool + "; see hapair pool list"});
  ConfigText file(pair->text);
  file.erase(pool_path(pair->config, options.pool));
  auto request = request_for(common, *pair, file.text());
  if (request) {
    request->removed_pool = options.pool;
    request->only_removes = true;
    request->notes.push_back("The data of " + options.pool + " stays on its disks." +
                             identity_note(pair->config, options.pool));
  }
  return apply_request(common, *pair, request, options.apply);
}

}  // namespace

void add_pool_edits(CommandLine& line, arguments::Command group) {
  const auto options = std::make_shared<PoolEditOptions>();
  arguments::Command add = line.add(
      "add",
      {.what = "add a pool to both nodes, and start it",
       .example = "hapair pool add name=pool-b,home=beta,lvm=vg1/data,directory=/srv/b,ip=192.0.2.11/24,service=nfs,"
                  "clients=192.0.2.21",
       .endings = apply_endings(),
       .notes = "It takes the settings of hapair init --pool, and never formats a disk."},
      [&line, options] { return add_pool_to_pair(line.common(), *options); }, group);
  add.add_option("settings", options->pool,
                 "storage, its service and its address: name=,home=,device=,directory=,ip=,service=,clients=")
      .type_name("KEY=VALUE,...")
      .required();
  add.add_option("--without", options->without, "do not reserve the pool's disks")
      .type_name("reservations")
      .one_of({"reservations"});
  add_change_options(add, options->apply);
  arguments::Command remove = line.add(
      "remove",
      {.what = "stop a pool and remove it from both nodes; its data is kept",
       .example = "hapair pool remove pool-b",
       .endings = apply_endings()},
      [&line, options] { return remove_pool_from_pair(line.common(), *options); }, group);
  remove.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
  add_change_options(remove, options->apply);
}

}  // namespace hapair::cli
