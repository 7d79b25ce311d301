#include "agent/config/resource_config.h"

#include <fmt/core.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>

#include "agent/config/reservation_config.h"
#include "agent/types/config_words.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/pool_usages.h"
#include "agent/types/type_name.h"
#include "ccm/base/join.h"
#include "ccm/wire/status_page.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

void check_parameters(ConfigObject& object, const ResourceConfig& resource) {
  if (resource.kind == ResourceKind::systemd && !resource.parameters.empty()) {
    object.problems().add_sentence(
        object.path("parameters"),
        "a systemd unit takes no parameters; set them in the unit (systemctl edit " + resource.unit + ")");
  }
  for (const auto& [name, value] : resource.parameters) {
    const std::string where = object.path("parameters") + "." + name;
    const bool digit_first = !name.empty() && name.front() >= '0' && name.front() <= '9';
    if (!letters_and(name, "_") || digit_first || name.starts_with("CRM_meta")) {
      object.problems().add(where, "the name " + in_quotes(name),
                            "letters, digits and '_', beginning with a letter or '_', and not with \"CRM_meta\"");
    }
    // Linux limits an environment variable to 128 KiB.
    constexpr std::size_t kLongestValue = 130'000;
    if (resource.provider == "hapair" && value.size() > kLongestValue)
      object.problems().add(where, std::to_string(value.size()) + " bytes", "at most 130000 bytes");
    if (value.contains('\0')) object.problems().add(where, "a zero byte", "text without zero bytes");
  }
}

void read_times(ConfigObject& object, ResourceConfig& into) {
  into.start_timeout = object.milliseconds("start_timeout_ms");
  into.stop_timeout = object.milliseconds("stop_timeout_ms");
  into.monitor_interval = object.milliseconds("monitor_interval_ms");
  into.monitor_timeout = object.milliseconds("monitor_timeout_ms");
  into.timeout_given = {object.has("start_timeout_ms"), object.has("stop_timeout_ms"),
                        object.has("monitor_timeout_ms")};
  if (into.monitor_interval != Duration::zero() && into.monitor_interval < std::chrono::milliseconds(100)) {
    object.problems().add(object.path("monitor_interval_ms"), whole_ms(into.monitor_interval),
                          "0 (never), or from 100");
  }
}

ResourceConfig read_resource(ConfigObject& object, const ccm::PairConfig& pair, const AgentPlaces& places) {
  ResourceConfig resource;
  resource.node = pair.node;
  resource.partner = pair.partner;
  resource.name = name_of<Name<struct ResourceNameTag>>(object, "name").text();
  read_type(object, places.ocf_root, resource);
  const bool reserves = resource.kind == ResourceKind::reservation;
  if (!reserves) {
    resource.parameters = object.text_map("parameters", resource.provider == "hapair");
    check_parameters(object, resource);
    type_of(resource).check_parameters(resource, object);
    resource.builtin_check = object.boolean("builtin_check");
  }
  read_times(object, resource);
  static constexpr std::array<std::string_view, 3> kOnFailure{"restart", "give-away", "ignore"};
  resource.on_failure =
      object.choice("on_failure", kOnFailure, reserves ? std::optional(OnFailure::give_away) : std::nullopt);
  resource.restarts = object.integer<int>("restarts");
  if (resource.on_failure == OnFailure::restart && resource.restarts == 0) {
    object.problems().add_sentence(
        object.path("restarts"),
        "on_failure is \"restart\", but restarts is 0; set on_failure to \"give-away\" to fail over without a restart");
  }
  if (reserves) read_reservation(object, places, resource);
  return resource;
}

std::string names_of(const std::vector<ResourceConfig>& resources) {
  std::string out;
  constexpr std::size_t kNamed = 20;
  for (std::size_t i = 0; i < std::min(resources.size(), kNamed); ++i) append_item(out, in_quotes(resources[i].name));
  return resources.size() > kNamed ? out + " and " + std::to_string(resources.size() - kNamed) + " more" : out;
}

// `after` is read once all of the pool's resource names are known.
void read_after(std::vector<ConfigObject>& objects, std::vector<ResourceConfig>& resources) {
  for (std::size_t i = 0; i < objects.size(); ++i) {
    ConfigObject& object = objects[i];
    ResourceConfig& resource = resources[i];
    if (!object.has("after")) {
      object.leave("after");
      if (i > 0) resource.after = {i - 1};
      continue;
    }
    for (const std::string& name : object.texts("after")) {
      const auto it = std::ranges::find(resources, name, &ResourceConfig::name);
      if (it == resources.end() || name == resource.name) {
        object.problems().add(object.path("after"), in_quotes(name) + (name == resource.name ? ", itself" : ""),
                              "other resources of this pool: " + names_of(resources));
        continue;
      }
      const auto place = static_cast<std::size_t>(it - resources.begin());
      if (std::ranges::find(resource.after, place) == resource.after.end()) resource.after.push_back(place);
    }
  }
}

std::vector<ResourceConfig> read_resources(ConfigObject& pool, const ccm::PairConfig& pair, const AgentPlaces& places) {
  std::vector<ConfigObject> objects = pool.objects("resources", true);
  const std::size_t most = pool.definition("resources").max_items();
  std::vector<ResourceConfig> resources;
  if (pool.has("resources") && (objects.empty() || objects.size() > most)) {
    pool.problems().add(pool.path("resources"), std::to_string(objects.size()) + " resources",
                        "1 to " + std::to_string(most) + " resources");
    return resources;
  }
  std::set<std::string> names;
  for (ConfigObject& object : objects) {
    resources.push_back(read_resource(object, pair, places));
    const std::string& name = resources.back().name;
    if (!name.empty() && !names.insert(name).second) {
      object.problems().add(object.path("name"), in_quotes(name) + " twice", "names that are unique within the pool");
    }
  }
  read_after(objects, resources);
  follow_pool_storage(pool, resources);
  check_drbd_order(pool, resources);
  for (ConfigObject& object : objects) object.finish();
  if (const std::string circle = circle_in(resources); !circle.empty()) {
    pool.problems().add_sentence(pool.path("resources"), "\"after\" forms a cycle (" + circle +
                                                             "), so none of these could start; remove one dependency");
  } else {
    check_reservation_order(pool, resources);
  }
  return resources;
}

// Pools can be on different nodes. `hapair check` and a reload also find conflicts under different names.
void refuse_shared(ConfigObject& root, const std::vector<PoolConfig>& pools) {
  const auto names = [](const ResourceConfig& resource) { return type_of(resource).exclusive_names(resource); };
  for (const Conflict& conflict : find_conflicts(users_in(pools, names, "."))) {
    const ResourceId id = *conflict.later.resource;
    root.problems().add_sentence(
        fmt::format("pools[{}].resources[{}]", id.pool, id.resource),
        fmt::format(
            "{} is a resource of {} and of {}, so both nodes could use it at once; assign it to one resource only",
            conflict.later.usage.name, conflict.earlier.title, conflict.later.title));
  }
}

void read_recovery(ConfigObject& object, PoolConfig& into) {
  static constexpr std::array<std::string_view, 2> kOnStopFailure{"fence", "block"};
  into.on_stop_failure = object.choice<OnStopFailure>("on_stop_failure", kOnStopFailure);
  into.limits.failure_timeout = object.milliseconds("failure_timeout_ms");
  into.limits.parallel_actions = object.integer<int>("parallel_actions");
  into.space_warning_percent = object.integer<int>("space_warning_percent");
  object.leave("ping_targets");
  if (object.has("ping_targets")) into.ping_targets = object.texts("ping_targets");
  if (const std::size_t most = object.definition("ping_targets").max_items(); into.ping_targets.size() > most) {
    object.problems().add(object.path("ping_targets"), std::to_string(into.ping_targets.size()) + " addresses",
                          "at most " + std::to_string(most));
    return;
  }
  for (const std::string& target : into.ping_targets) {
    if (ccm::family_of(target) == AF_UNSPEC)
      object.problems().add(object.path("ping_targets"), in_quotes(target), "an IPv4 or IPv6 address");
  }
}

std::vector<VetoConfig> read_vetoes(ConfigObject& pool) {
  std::vector<VetoConfig> vetoes;
  for (ConfigObject& object : pool.objects("vetoes", false)) {
    VetoConfig veto;
    veto.name = name_of<Name<struct VetoNameTag>>(object, "name").text();
    veto.program = object.texts("program");
    veto.timeout = object.milliseconds("timeout_ms");
    const std::string first = veto.program.empty() ? "" : veto.program.front();
    // programs_missing() checks that it exists.
    if (!first.starts_with('/')) {
      object.problems().add(
          object.path("program"),
          in_quotes(first) + (first.empty() ? ", which is missing" : ", which is not an absolute path"),
          "a list with the absolute path of a program, followed by its arguments");
    }
    object.finish();
    vetoes.push_back(std::move(veto));
  }
  return vetoes;
}

}  // namespace

std::string circle_in(const std::vector<ResourceConfig>& resources) {
  // Repeatedly remove resources without remaining dependencies. The rest are in a cycle or depend on one.
  std::vector<bool> gone(resources.size(), false);
  const auto waits_for = [&](std::size_t i) -> std::optional<std::size_t> {
    for (const std::size_t before : resources[i].after) {
      if (!gone[before]) return before;
    }
    return std::nullopt;
  };
  bool moved = true;
  while (moved) {
    moved = false;
    for (std::size_t i = 0; i < resources.size(); ++i) {
      if (gone[i] || waits_for(i)) continue;
      gone[i] = true;
      moved = true;
    }
  }
  const auto left = std::ranges::find(gone, false);
  if (left == gone.end()) return "";
  std::vector<std::size_t> way{static_cast<std::size_t>(left - gone.begin())};
  while (true) {
    const std::size_t next = *waits_for(way.back());
    const auto start = std::ranges::find(way, next);
    if (start == way.end()) {
      way.push_back(next);
      continue;
    }
    std::string text;
    for (auto it = start; it != way.end(); ++it) text += resources[*it].name + " after ";
    return text + resources[next].name;
  }
}

std::vector<PoolConfig> read_pools(ConfigObject& root, const ccm::PairConfig& pair, const AgentPlaces& places) {
  std::vector<PoolConfig> pools;
  for (ConfigObject& object : root.objects("pools", true)) {
    PoolConfig pool;
    pool.name = name_of<PoolName>(object, "name");
    pool.home = name_of<NodeName>(object, "home");
    // Skip this if the node names are already invalid.
    const bool two_names = !pair.node.empty() && !pair.partner.empty() && pair.node != pair.partner;
    if (two_names && !pool.home.empty() && pool.home != pair.node && pool.home != pair.partner) {
      object.problems().add(object.path("home"), in_quotes(pool.home.view()),
                            in_quotes(pair.node.view()) + " or " + in_quotes(pair.partner.view()));
    }
    pool.resources = read_resources(object, pair, places);
    pool.vetoes = read_vetoes(object);
    read_recovery(object, pool);
    object.finish();
    if (!pool.name.empty() && std::ranges::find(pools, pool.name, &PoolConfig::name) != pools.end()) {
      object.problems().add(object.path("name"), in_quotes(pool.name.view()) + " twice", "unique names");
    }
    pools.push_back(std::move(pool));
  }
  if (root.has("pools") && (pools.empty() || pools.size() > ccm::kMaxPools)) {
    root.problems().add(root.path("pools"), std::to_string(pools.size()) + " pools",
                        "1 to " + std::to_string(ccm::kMaxPools) + " pools");
  }
  refuse_shared(root, pools);
  return pools;
}

}  // namespace hapair::agent
