#include "agent/config/reload_rules.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include "agent/types/drbd/drbd_config.h"

namespace hapair::agent {
namespace {

using nlohmann::json;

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

// A pool's index in the list determines its slots on the mailbox disks.
bool moves_slots(const AgentConfig& in_force, const AgentConfig& next) {
  for (std::size_t i = 0; i < std::min(in_force.pools.size(), next.pools.size()); ++i) {
    if (in_force.pools[i].name != next.pools[i].name) return in_force.arbiter == ArbiterKind::mailbox;
  }
  return false;
}

}  // namespace

ConfigChange change_between(const AgentConfig& in_force, const AgentConfig& next) {
  std::vector<std::string> keys;
  differences(*in_force.document, *next.document, "", keys);
  ConfigChange change;
  for (const std::string& key : keys) {
    const ccm::Applies applies = ccm::definition_of(key.substr(0, key.find_first_of(".["))).applies;
    if (applies == ccm::Applies::reload) change.at_once.push_back(key);
    if (applies == ccm::Applies::reload || applies == ccm::Applies::other_program) continue;
    const bool both = applies == ccm::Applies::restart_with_ccmd;
    change.by_restart.push_back(
        next.source.remark(key, both ? "requires a restart of ccmd and hapaird" : "requires a restart of hapaird"));
  }
  if (in_force.fencing.devices.empty() != next.fencing.devices.empty()) {
    change.by_restart.push_back(
        next.source.remark("fencing.devices", next.fencing.devices.empty()
                                                  ? "removing the last fence device requires a restart of hapaird"
                                                  : "adding the first fence device requires a restart of hapaird"));
  }
  if (changes_replication(in_force.pools, next.pools)) {
    change.forbidden = true;
    change.by_restart.push_back(next.source.remark(
        "pools",
        "a pool cannot gain, lose or change its DRBD device, addresses or port; remove the pool, and add it again"));
  }
  if (moves_slots(in_force, next)) {
    change.forbidden = true;
    change.by_restart.push_back(
        next.source.remark("pools",
                           "with arbiter mailbox, a pool's place in the list selects its slots on the disks; add and "
                           "remove pools only at the end, and retire any other with hapair pool stop"));
  }
  return change;
}

}  // namespace hapair::agent
