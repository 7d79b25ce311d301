#include "agent/tools/cli/apply/node_growth.h"

#include <algorithm>
#include <set>
#include "agent/core/model/transitions.h"
#include "agent/rules/config_rules.h"
#include "agent/storage/layer.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/types/needs.h"
#include "agent/types/pool_usages.h"
#include "agent/types/reservation/disk_refresh.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

agent::Members disk_at(const std::string& path) {
  const auto device = agent::BlockDevice::at(path);
  return device ? agent::Members{{*device}} : agent::Members{{}, path + " is not a disk"};
}

// In the order of the configuration. Only the lowest layer is on both nodes.
std::vector<agent::Members> lowest_disks(const PoolConfig& pool) {
  using Kind = agent::Need::Kind;
  constexpr Duration kSearchLimit = std::chrono::seconds(60);
  for (const agent::Usage& usage : agent::usages_in({pool})) {
    if (usage.kind == agent::Usage::Kind::replica)
      return {agent::layer_for(usage.kind)->members({.name = usage.name, .wait_limit = kSearchLimit})};
  }
  std::vector<agent::Members> disks;
  for (const agent::Need& need : agent::needs_of(pool)) {
    if (need.kind == Kind::disk || need.kind == Kind::redundant_disk) disks.push_back(disk_at(need.name));
    if (need.kind == Kind::md_array) {
      disks.push_back({{}, "grow the array " + need.name + " with mdadm instead"});
    } else if (const agent::StorageLayer* layer = agent::layer_named(need.text())) {
      disks.push_back(layer->members({need.name, need.detail, kSearchLimit, agent::DiskScope::all}));
    }
  }
  return disks;
}

// Empty if the operator has given neither a volume nor a size.
std::expected<std::string, std::string> chosen_volume(const PoolConfig& pool, const Delivery& delivery) {
  if (delivery.volume.empty() && delivery.volume_bytes == 0) return "";
  std::set<std::string> used;
  std::set<std::string> named;
  for (const agent::Usage& usage : agent::data_usages(pool)) {
    const auto device = usage.kind == agent::Usage::Kind::device ? agent::BlockDevice::at(usage.name) : std::nullopt;
    if (!device || device->volume_name().empty()) continue;
    const std::string path = "/dev/" + device->volume_name();
    used.insert(path);
    if (delivery.volume.empty() || path == delivery.volume || path.ends_with("/" + delivery.volume)) named.insert(path);
  }
  if (named.size() == 1) return *named.begin();
  if (used.empty()) return std::unexpected(delivery.pool + " uses no logical volume");
  return std::unexpected("--volume must name one of these: " + joined(used));
}

}  // namespace

std::expected<PoolConfig, std::string> pool_for_growth(const Common& common, const std::string& name) {
  const auto config = active_config(common, "hapaird");
  for (std::size_t i = 0; config && i < config->pools.size(); ++i) {
    if (config->pools[i].name.view() != name) continue;
    // More space would put more data at risk. No other problem may keep a pool full.
    const agent::RuleFindings rules =
        agent::check_rules(*config, {.members = agent::ask_tools(agent::usages_in(config->pools)).members});
    for (const agent::Conflict& conflict : rules.conflicts) {
      for (const auto& resource : {conflict.earlier.resource, conflict.later.resource}) {
        if (resource && resource->pool == i) return std::unexpected(conflict.text);
      }
    }
    for (const auto& [resource, text, keeps_mounted, is_disk] : rules.storage.outside) {
      if (resource.pool == i) return std::unexpected(text);
    }
    return config->pools[i];
  }
  return std::unexpected("hapaird does not run with the pool " + name);
}

std::expected<control::v1::PoolStatus, std::string> state_of_pool(const Common& common, const std::string& name) {
  control::v1::Request request;
  request.mutable_status();
  const auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error().text);
  for (const control::v1::PoolStatus& pool : reply->status().pools()) {
    if (pool.name() == name) return pool;
  }
  return std::unexpected("there is no pool " + name + "; see hapair pool list");
}

std::expected<std::uint64_t, std::string> rescan_pool(const Common& common, const std::string& pool) {
  const auto config = pool_for_growth(common, pool);
  if (!config) return std::unexpected(config.error());
  std::vector<agent::BlockDevice> seen;
  std::uint64_t bytes = 0;
  for (const agent::Members& members : lowest_disks(*config)) {
    if (!members.gap.empty()) return std::unexpected(members.gap);
    for (const agent::BlockDevice& disk : members.devices) {
      if (std::ranges::count(seen, disk) > 0) continue;
      if (std::string problem = agent::follow_growth(disk); !problem.empty()) return std::unexpected(problem);
      seen.push_back(disk);
      bytes += device_bytes(disk.display_name());
    }
  }
  if (bytes == 0) return std::unexpected("the disks of " + pool + " are not known, so their size cannot be checked");
  return bytes;
}

std::expected<std::vector<std::string>, std::string> grow_pool(const Common& common, const Delivery& delivery) {
  const auto pool = pool_for_growth(common, delivery.pool);
  if (!pool) return std::unexpected(pool.error());
  // Each layer is safe if the pool moves after this.
  const auto state = state_of_pool(common, delivery.pool);
  if (!state) return std::unexpected(state.error());
  if (state->state() != agent::PoolState::serving) return std::unexpected("it is no longer served there");
  const auto volume = chosen_volume(*pool, delivery);
  if (!volume) return std::unexpected(volume.error());
  Growth growth{
      .pool = &*pool, .disk_bytes = delivery.disk_bytes, .volume = *volume, .volume_bytes = delivery.volume_bytes};
  for (const TypeSetup* setup : type_setups()) {
    for (const ResourceConfig& resource : pool->resources) {
      if (const Checked done = setup->grow(resource, growth); !done) return std::unexpected(done.error());
    }
  }
  if (growth.grown.empty()) growth.grown.emplace_back("No volume or file system had to grow.");
  growth.grown.insert(growth.grown.end(), growth.advice.begin(), growth.advice.end());
  return growth.grown;
}

}  // namespace hapair::cli
