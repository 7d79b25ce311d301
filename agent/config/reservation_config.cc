#include "agent/config/reservation_config.h"

#include "agent/config/fence_type.h"
#include "agent/types/pool_usages.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

// An action's timeout allows for this many commands that each take their full timeout.
constexpr int kCommandsOfMonitor = 2;
constexpr int kCommandsOfAction = 4;

std::size_t max_disks() { return ccm::definition_of("pools[].resources[].devices").max_items(); }

bool is_reservation(const ResourceConfig& resource) { return resource.kind == ResourceKind::reservation; }

void check_time(ConfigObject& object, const ResourceConfig& resource, const char* key, Duration given, int commands) {
  if (given >= commands * resource.command_timeout) return;
  object.problems().add_sentence(
      object.path(key), std::string(key) + " (" + whole_ms(given) + ") is shorter than " + std::to_string(commands) +
                            " x command_timeout_ms (" + std::to_string(commands) + " x " +
                            whole_ms(resource.command_timeout) +
                            "): the action would be killed before an unresponsive disk has timed out");
}

}  // namespace

void follow_pool_storage(ConfigObject& pool, std::vector<ResourceConfig>& resources) {
  const auto follower = std::ranges::find_if(
      resources, [](const ResourceConfig& resource) { return is_reservation(resource) && resource.devices.empty(); });
  // An empty "devices" has been reported already.
  if (follower == resources.end() || !pool.problems().empty()) return;
  for (const ResourceConfig& resource : resources) {
    for (const Usage& usage : usages_of(resource)) {
      const std::string item = usage.storage_item();
      if (!item.empty() && std::ranges::count(follower->storage, item) == 0) follower->storage.push_back(item);
    }
  }
  const bool alone = std::ranges::count_if(resources, is_reservation) == 1;
  if (alone && !follower->storage.empty()) return;
  pool.problems().add_sentence(
      pool.path("resources"),
      follower->name + " has no \"devices\", so it would reserve all disks of the pool, but " +
          (alone ? "no other resource names a device, volume group, ZFS pool or md array; list the disks"
                 : "the pool has another reservation; remove one, or list the disks of each"));
}

std::vector<std::string> follow_arguments(const PoolConfig& pool, const ResourceConfig& resource) {
  std::vector<std::string> arguments;
  for (const std::string& item : resource.storage)
    arguments.insert(arguments.end(), {"--follow", pool.name.text() + "/" + resource.name + "=" + item});
  return arguments;
}

std::vector<std::string> arguments_for_all_disks(const AgentConfig& config) {
  std::vector<std::string> arguments = reserve_identity(config.pair);
  Duration longest{};
  int missing = static_cast<int>(max_disks());
  for (const PoolConfig& pool : config.pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (!is_reservation(resource)) continue;
      longest = std::max(longest, resource.command_timeout);
      missing = std::min(missing, resource.max_missing_disks);
      std::ranges::move(follow_arguments(pool, resource), std::back_inserter(arguments));
    }
  }
  if (missing > 0) arguments.insert(arguments.end(), {"--max-missing", std::to_string(missing)});
  arguments.insert(arguments.end(), {"--command-timeout-ms", whole_ms(longest), "--"});
  std::ranges::move(reserved_disks(config), std::back_inserter(arguments));
  return arguments;
}

void read_reservation(ConfigObject& object, const AgentPlaces& places, ResourceConfig& into) {
  const bool listed = object.has("devices");
  object.leave("devices");
  if (listed) into.devices = object.texts("devices");
  into.command_timeout = object.milliseconds("command_timeout_ms");
  if (listed && (into.devices.empty() || into.devices.size() > max_disks())) {
    object.problems().add(object.path("devices"), std::to_string(into.devices.size()) + " disks",
                          "1 to " + std::to_string(max_disks()) +
                              " disks that both nodes can reach under the same names; without this key, the pool's "
                              "disks are found automatically");
  }
  const auto disks = static_cast<double>(std::max<std::size_t>(into.devices.size(), 1));
  into.max_missing_disks = object.integer<int>("max_missing_disks", {.max = disks - 1});
  for (auto it = into.devices.begin(); it != into.devices.end(); ++it) {
    if (!it->starts_with("/dev/") || it->contains('\n') || it->contains('\0')) {
      object.problems().add(object.path("devices"), "\"" + *it + "\"",
                            "the path of a disk, such as /dev/disk/by-id/wwn-...");
    }
    if (std::find(into.devices.begin(), it, *it) != it) {
      object.problems().add(object.path("devices"), "\"" + *it + "\" twice", "each disk once");
    }
  }
  if (places.reserve_program.empty()) {
    object.problems().add_sentence(
        object.path("type"),
        "hapair-reserve is not in this program's folder, /usr/sbin or /usr/local/sbin; install hapair completely");
  }
  check_time(object, into, "monitor_timeout_ms", into.monitor_timeout, kCommandsOfMonitor);
  check_time(object, into, "start_timeout_ms", into.start_timeout, kCommandsOfAction);
  check_time(object, into, "stop_timeout_ms", into.stop_timeout, kCommandsOfAction);
  if (into.monitor_interval == Duration::zero()) {
    object.problems().add_sentence(
        object.path("monitor_interval_ms"),
        "monitor_interval_ms is 0 (never), so this node would not notice a lost reservation");
  }
  if (into.on_failure != OnFailure::give_away) {
    object.problems().add_sentence(object.path("on_failure"),
                                   "a lost reservation means that the partner preempted this node, so the resource "
                                   "must not be restarted; remove on_failure or set it to \"give-away\"");
  }
}

void check_reservation_order(ConfigObject& pool, const std::vector<ResourceConfig>& resources) {
  if (std::ranges::none_of(resources, is_reservation)) return;
  std::vector<std::vector<std::size_t>> dependents(resources.size());
  for (std::size_t i = 0; i < resources.size(); ++i) {
    for (const std::size_t before : resources[i].after) dependents[before].push_back(i);
  }
  for (std::size_t reservation = 0; reservation < resources.size(); ++reservation) {
    if (!is_reservation(resources[reservation])) continue;
    std::vector<bool> comes_after(resources.size());
    for (std::vector<std::size_t> open{reservation}; !open.empty();) {
      const std::size_t at = open.back();
      open.pop_back();
      for (const std::size_t dependent : dependents[at]) {
        if (!comes_after[dependent]) open.push_back(dependent);
        comes_after[dependent] = true;
      }
    }
    for (std::size_t other = 0; other < resources.size(); ++other) {
      if (is_reservation(resources[other]) || comes_after[other]) continue;
      pool.problems().add_sentence(pool.path("resources"),
                                   resources[other].name + " does not start after " + resources[reservation].name +
                                       ", so it could write before the disks are reserved; put " +
                                       resources[reservation].name + " first and list it in \"after\"");
    }
  }
}

std::vector<std::string> reserve_identity(const ccm::PairConfig& pair) {
  return {"--pair",     pair.pair.text(), "--node",         pair.node.text(),  "--partner", pair.partner.text(),
          "--key-file", pair.key_file,    "--boot-id-file", pair.boot_id_file, "--run-dir", pair.run_dir};
}

bool is_reserved(const PoolConfig& pool) { return std::ranges::any_of(pool.resources, is_reservation); }

void complete_scsi_fencing(ConfigObject& root, AgentConfig& config) {
  if (std::ranges::none_of(config.fencing.devices, preempts_disks)) return;
  // The other pools then wait for the power switch.
  const bool mixed =
      std::ranges::any_of(config.pools, is_reserved) && std::ranges::any_of(config.fencing.devices, switches_power);
  for (const PoolConfig& pool : config.pools) {
    if (mixed || is_reserved(pool)) continue;
    root.problems().add_sentence(root.path("fencing.devices"),
                                 "a device of type \"scsi\" only blocks writes to reserved disks, and " +
                                     pool.name.text() + " has none, so fencing would not protect it; give " +
                                     pool.name.text() +
                                     " a resource of type \"scsi:reservation\", or add a power switch");
  }
  for (FenceDeviceConfig& device : config.fencing.devices) {
    if (!preempts_disks(device)) continue;
    device.program = config.places.reserve_program;
    device.arguments = arguments_for_all_disks(config);
    device.arguments.insert(device.arguments.begin(), "fence");
  }
}

std::vector<std::string> reserved_disks(const AgentConfig& config) {
  std::vector<std::string> disks;
  for (const PoolConfig& pool : config.pools) {
    for (const ResourceConfig& resource : pool.resources) {
      disks.insert(disks.end(), resource.devices.begin(), resource.devices.end());
    }
  }
  return disks;
}

}  // namespace hapair::agent
