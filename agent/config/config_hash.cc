#include "agent/config/config_hash.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "agent/base/os/text.h"
#include "agent/config/pacemaker_config.h"
#include "agent/core/model/partner_view.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/field_hash.h"

namespace hapair::agent {
namespace {

// The nodes must agree on their Pacemaker names, because each uses them to report its partner as down.
void hash_cluster_names(const AgentConfig& config, FieldHash& hash) {
  if (config.arbiter != ArbiterKind::pacemaker) return;
  std::map<std::string, std::string> others;  // by hapair's name; only those that differ
  for (const NodeName& node : {config.pair.node, config.pair.partner}) {
    const std::string name = in_lower_case(name_in_cluster(config, node));  // Pacemaker ignores case
    if (name != node.view()) others[node.text()] = name;
  }
  for (const auto& [node, name] : others) {
    hash.add(node);
    hash.add(name);
  }
}

void hash_definition(const ResourceConfig& resource, FieldHash& hash) {
  hash.add(resource.type);
  hash.add_number(resource.parameters.size());
  for (const auto& [name, value] : resource.parameters) {
    hash.add(name);
    hash.add(value);
  }
  if (resource.kind != ResourceKind::reservation) return;
  hash.add_number(resource.devices.size());
  for (const std::string& device : resource.devices) hash.add(device);
}

void hash_pool(const PoolConfig& pool, FieldHash& hash) {
  hash.add(pool.name.view());
  hash.add(pool.home.view());
  hash.add_number(pool.resources.size());
  for (const ResourceConfig& resource : pool.resources) {
    hash.add(resource.name);
    hash_definition(resource, hash);
    // The order of `after` is irrelevant.
    std::vector<std::size_t> after = resource.after;
    std::ranges::sort(after);
    hash.add_number(after.size());
    for (const std::size_t place : after) hash.add_number(place);
  }
}

std::set<std::string> usage_names(const PoolConfig& pool) {
  std::set<std::string> names;
  for (const ResourceConfig& resource : pool.resources) {
    const std::vector<Usage> usages = usages_of(resource);
    for (const Usage& usage : usages) names.insert(usage.text());
    if (usages.empty()) names.insert(std::to_string(definition_hash(resource)));
  }
  return names;
}

}  // namespace

std::uint64_t shared_config_hash(const AgentConfig& config) {
  FieldHash hash;
  hash.add(config.pair.pair.view());
  const auto [low, high] = std::minmax({config.pair.node.view(), config.pair.partner.view()});
  hash.add(low);
  hash.add(high);
  hash.add(text_of(config.arbiter));
  hash_cluster_names(config, hash);
  hash.add_number(config.pools.size());
  for (const PoolConfig& pool : config.pools) hash_pool(pool, hash);
  return hash.value();
}

std::uint16_t pool_digest(const PoolConfig& pool) {
  FieldHash hash;
  hash_pool(pool, hash);
  const std::uint64_t folded = hash.value() ^ hash.value() >> 32U;
  return static_cast<std::uint16_t>(folded ^ folded >> 16U);
}

std::uint16_t usage_digest(const PoolConfig& pool) {
  return static_cast<std::uint16_t>(names_digest(usage_names(pool), kUsageDigestBits));
}

FullDigests full_digests(const PoolConfig& pool) {
  FieldHash settings;
  hash_pool(pool, settings);
  FieldHash usage;
  for (const std::string& name : usage_names(pool)) usage.add(name);
  return {settings.value(), usage.value()};
}

std::uint32_t names_digest(const std::set<std::string>& names, unsigned bits) {
  FieldHash hash;
  for (const std::string& name : names) hash.add(name);
  return static_cast<std::uint32_t>(hash.value() % ((1U << bits) - 1)) + 1;
}

std::uint64_t definition_hash(const ResourceConfig& resource) {
  FieldHash hash;
  hash_definition(resource, hash);
  return hash.value();
}

}  // namespace hapair::agent
