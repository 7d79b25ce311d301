#include "agent/config/reload_rules.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>

namespace hapair::agent {
namespace {

using nlohmann::json;

// Each includes the keys below it.
constexpr std::array<std::string_view, 7> kAtOnce{"$schema",  "alerts",   "fencing", "takeover",
                                                  "giveback", "shutdown", "pools"};

// Keys that ccmd reads too.
constexpr std::array<std::string_view, 7> kOfBoth{"pair",    "node",         "partner", "key_file",
                                                  "run_dir", "boot_id_file", "ccm"};

bool is_in(std::string_view key, std::string_view place) {
  return key.starts_with(place) && (key.size() == place.size() || key[place.size()] == '.' || key[place.size()] == '[');
}

// A pool's index in the list determines its slots on the mailbox disks.
bool moves_slots(const AgentConfig& in_force, const AgentConfig& next) {
  for (std::size_t i = 0; i < std::min(in_force.pools.size(), next.pools.size()); ++i) {
    if (in_force.pools[i].name != next.pools[i].name) return in_force.arbiter == ArbiterKind::mailbox;
  }
  return false;
}

// Lists the keys that differ, at the deepest common level. Adding a key with its default value counts as a change.
void differences(const json& one, const json& other, const std::string& path, std::vector<std::string>& out) {
  if (one == other) return;
  if (one.is_object() && other.is_object()) {
    std::set<std::string> keys;
    for (const auto& [key, value] : one.items()) keys.insert(key);
    for (const auto& [key, value] : other.items()) keys.insert(key);
    for (const std::string& key : keys) {
      std::string place = path.empty() ? "" : path + ".";
      place += key;
      const auto here = one.find(key);
      const auto there = other.find(key);
      if (here == one.end() || there == other.end()) {
        out.push_back(place);
      } else {
        differences(*here, *there, place, out);
      }
    }
  } else if (one.is_array() && other.is_array() && one.size() == other.size()) {
    for (std::size_t i = 0; i < one.size(); ++i)
      differences(one[i], other[i], path + "[" + std::to_string(i) + "]", out);
  } else {
    out.push_back(path);
  }
}

}  // namespace

ConfigChange change_between(const AgentConfig& in_force, const AgentConfig& next) {
  std::vector<std::string> keys;
  differences(*in_force.document, *next.document, "", keys);
  ConfigChange change;
  for (const std::string& key : keys) {
    if (is_in(key, "dashboard") || is_in(key, "drills")) continue;  // hapaird does not use them
    const auto covers = [&key](std::string_view place) { return is_in(key, place); };
    if (std::ranges::any_of(kAtOnce, covers)) {
      change.at_once.push_back(key);
      continue;
    }
    const bool both = std::ranges::any_of(kOfBoth, covers);
    change.by_restart.push_back(
        next.source.remark(key, both ? "requires a restart of ccmd and hapaird" : "requires a restart of hapaird"));
  }
  if (in_force.fencing.devices.empty() != next.fencing.devices.empty()) {
    change.by_restart.push_back(
        next.source.remark("fencing.devices", next.fencing.devices.empty()
                                                  ? "removing the last fence device requires a restart of hapaird"
                                                  : "adding the first fence device requires a restart of hapaird"));
  }
  if (moves_slots(in_force, next)) {
    change.by_restart.push_back(
        next.source.remark("pools",
                           "with arbiter mailbox, a pool's place in the list selects its slots on the disks; add and "
                           "remove pools only at the end, and retire any other with hapair pool stop"));
  }
  return change;
}

}  // namespace hapair::agent
