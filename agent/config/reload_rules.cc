#include "agent/config/reload_rules.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>

namespace hapair::agent {
namespace {

using nlohmann::json;

// "[]" is any element. What is below one of these is meant too.
constexpr std::array<std::string_view, 18> kAtOnce{"$schema",
                                                   "alerts",
                                                   "fencing",
                                                   "takeover",
                                                   "giveback",
                                                   "shutdown",
                                                   "pools[].vetoes",
                                                   "pools[].on_stop_failure",
                                                   "pools[].failure_timeout_ms",
                                                   "pools[].parallel_actions",
                                                   "pools[].ping_targets",
                                                   "pools[].resources[].builtin_check",
                                                   "pools[].resources[].start_timeout_ms",
                                                   "pools[].resources[].stop_timeout_ms",
                                                   "pools[].resources[].monitor_timeout_ms",
                                                   "pools[].resources[].monitor_interval_ms",
                                                   "pools[].resources[].on_failure",
                                                   "pools[].resources[].restarts"};
// What ccmd reads too.
constexpr std::array<std::string_view, 7> kOfBoth{"pair",    "node",         "partner", "key_file",
                                                  "run_dir", "boot_id_file", "ccm"};

bool is_in(std::string_view key, std::string_view place) {
  return key.starts_with(place) && (key.size() == place.size() || key[place.size()] == '.' || key[place.size()] == '[');
}

std::string without_numbers(std::string_view key) {
  std::string out;
  bool number = false;
  for (const char c : key) {
    if (c == ']') number = false;
    if (!number) out += c;
    if (c == '[') number = true;
  }
  return out;
}

// The keys at which the two are not the same, each as deep as both have it. Defaults are not looked at: a key that was
// added with the value that it had anyway counts as a change.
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
    if (is_in(key, "dashboard") || is_in(key, "drills")) continue;  // hapaird has no use for them
    const auto covers = [plain = without_numbers(key)](std::string_view place) { return is_in(plain, place); };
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
  return change;
}

}  // namespace hapair::agent
