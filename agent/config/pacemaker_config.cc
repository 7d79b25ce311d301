#include "agent/config/pacemaker_config.h"

#include <fmt/core.h>
#include <strings.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

constexpr std::size_t kMaxResourceId = 255;

// A rebooted partner is reported to the cluster by name, so that name must not be this node's.
void check_nodes(ConfigObject& root, const AgentConfig& config) {
  // Skip this if the names are already invalid.
  if (config.pair.node.empty() || config.pair.partner.empty() || config.pair.node == config.pair.partner) return;
  const PacemakerConfig& pacemaker = config.pacemaker;
  for (const auto& [key, name] :
       {std::pair("node", pacemaker.node), std::pair("partner_node", pacemaker.partner_node)}) {
    if (name.find_first_of(" \t\r\n") == std::string::npos && !name.starts_with('-')) continue;
    root.problems().add(root.path(std::string("pacemaker.") + key), "\"" + name + "\"",
                        "a node name as shown by crm_node --list, without spaces or a leading '-'");
  }
  const auto same = [](const std::string& one, const std::string& other) {
    return ::strcasecmp(one.c_str(), other.c_str()) == 0;  // Pacemaker ignores case
  };
  const std::string partner = name_in_cluster(config, config.pair.partner);
  if (!same(partner, name_in_cluster(config, config.pair.node)) && !same(partner, config.pair.node.text())) return;
  root.problems().add_sentence(
      root.path(pacemaker.partner_node.empty() ? "pacemaker.node" : "pacemaker.partner_node"),
      fmt::format("the cluster name of {0} would be \"{1}\", which is this node, so a reboot of {0} would report this "
                  "node as down and start its resources elsewhere; set each node's name as shown by crm_node --list",
                  config.pair.partner.view(), partner));
}

// Each cluster resource must belong to only one pool.
void check_resource_ids(ConfigObject& root, const AgentConfig& config) {
  std::map<std::string, std::string> pools;  // by id
  for (const PoolConfig& pool : config.pools) {
    const auto& resources = config.pacemaker.resources;
    const auto named = std::ranges::find(resources, pool.name.text(), &std::pair<std::string, std::string>::first);
    const std::string id = named == resources.end() ? pool.name.text() : named->second;
    const auto [first, is_new] = pools.try_emplace(id, pool.name.text());
    if (is_new || first->second == pool.name.view()) continue;
    root.problems().add_sentence(root.path("pacemaker.resources"),
                                 fmt::format("pools {} and {} both map to the cluster resource \"{}\"; give each pool "
                                             "its own resource, as shown by crm_resource --list",
                                             first->second, pool.name.view(), id));
  }
}

void check_resources(ConfigObject& root, const AgentConfig& config) {
  for (const auto& [pool, resource] : config.pacemaker.resources) {
    const std::string where = root.path("pacemaker.resources." + pool);
    const auto same = [&](const PoolConfig& other) { return other.name.view() == pool; };
    if (std::ranges::none_of(config.pools, same)) {
      std::string known;
      for (const PoolConfig& each : config.pools) append_item(known, each.name.text());
      root.problems().add(where, "a pool \"" + pool + "\" that is not in pools", known);
    }
    if (resource.empty() || resource.size() > kMaxResourceId ||
        resource.find_first_of(" :\t\r\n") != std::string::npos) {
      root.problems().add(
          where, "\"" + resource + "\"",
          "a resource ID as shown by crm_resource --list, without spaces or a clone suffix such as \":0\"");
    }
  }
}

}  // namespace

PacemakerConfig read_pacemaker(ConfigObject& root) {
  PacemakerConfig config;
  ConfigObject pacemaker = root.object("pacemaker", false);
  config.look_at_once = pacemaker.boolean("look_at_once");
  config.consensus = std::chrono::milliseconds(pacemaker.integer<int>("consensus_ms"));
  config.request_fence = pacemaker.boolean("request_fence");
  config.node = pacemaker.text("node");
  config.partner_node = pacemaker.text("partner_node");
  config.resources = pacemaker.text_map("resources");
  config.stonith_admin = pacemaker.text("stonith_admin");
  config.cmapctl = pacemaker.text("corosync_cmapctl");
  config.timeout = std::chrono::milliseconds(pacemaker.integer<int>("timeout_ms"));
  pacemaker.finish();
  return config;
}

void check_pacemaker(ConfigObject& root, const AgentConfig& config) {
  check_nodes(root, config);
  check_resources(root, config);
  check_resource_ids(root, config);
}

std::string name_in_cluster(const AgentConfig& config, const NodeName& node) {
  const std::string& given = node == config.pair.node ? config.pacemaker.node : config.pacemaker.partner_node;
  return given.empty() ? node.text() : given;
}

}  // namespace hapair::agent
