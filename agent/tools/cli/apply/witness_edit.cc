#include "agent/tools/cli/apply/witness_edit.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/config/lease_times.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/wire/beat_datagram.h"

namespace hapair::cli {
namespace {

// A new key goes beside the node's other keys of that object.
TextPath key_for_node(const ConfigText& file, const std::string& node, const char* top, const char* key) {
  if (TextPath existing = path_for_node(file, node, {top, key}); file.has(existing)) return existing;
  TextPath path = path_for_node(file, node, {top});
  path.emplace_back(key);
  return path;
}

bool has_fence_device(const ConfigText& file, const std::string& node) {
  return !file.values(key_for_node(file, node, "fencing", "devices")).empty();
}

void set_for_node(ConfigText& file, const std::string& node, const char* top, const char* key,
                  const std::string& value) {
  if (!file.has(path_for_node(file, node, {top}))) file.set({top}, "{}");
  file.set(key_for_node(file, node, top, key), value);
}

void erase_for_node(ConfigText& file, const std::string& node, const char* top, const char* key) {
  file.erase(key_for_node(file, node, top, key));
  const TextPath parent = path_for_node(file, node, {top});
  if (file.has(parent) && parse_config_text(file.value(parent)).empty()) file.erase(parent);
}

void add_leases(ConfigText& file, const NodeNames& nodes, const std::array<NodeSurvey, 2>& surveys) {
  const auto times = agent::short_lease_times(std::max(surveys[0].watchdog_floor, surveys[1].watchdog_floor));
  const bool has_watchdogs = !surveys[0].watchdog.empty() && !surveys[1].watchdog.empty();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::string& node = nodes.at(i);
    file.set(path_for_node(file, node, {"arbiter"}), in_json("mailbox"));
    if (!file.has(key_for_node(file, node, "lease", "stop_ms")))
      set_for_node(file, node, "lease", "stop_ms", fmt::format("{:.0f}", ms_of(times.stop)));
    if (has_watchdogs && !file.has(key_for_node(file, node, "ccm", "watchdog"))) {
      set_for_node(file, node, "ccm", "watchdog",
                   fmt::format(R"({{"device": {}, "timeout_ms": {:.0f}}})", in_json(surveys.at(i).watchdog),
                               ms_of(times.watchdog)));
    }
    // Without any proof, the pair had no choice about this.
    if (!has_fence_device(file, node)) erase_for_node(file, node, "takeover", "automatic");
  }
}

}  // namespace

std::string with_witness(const std::string& text, const NodeNames& nodes, const std::string& device,
                         const std::array<NodeSurvey, 2>& surveys, bool wants_leases) {
  ConfigText file(text);
  const bool had_leases = file.value(path_for_node(file, nodes[0], {"arbiter"})) == in_json("mailbox");
  for (const std::string& node : nodes) {
    TextPath disks = key_for_node(file, node, "ccm", "mailbox_disks");
    if (file.values(disks).size() == 1) {
      disks.insert(disks.end(), {"0", "device"});
      file.set(disks, in_json(device));
    } else {
      file.set(disks, fmt::format(R"([{{"name": "mailbox", "device": {}}}])", in_json(device)));
    }
    // The disk needs one of the places for heartbeats.
    TextPath networks = key_for_node(file, node, "ccm", "networks");
    if (file.values(networks).size() < ccm::kMaxNetworks) continue;
    networks.push_back(std::to_string(ccm::kMaxNetworks - 1));
    file.erase(networks);
  }
  if (wants_leases && !had_leases) add_leases(file, nodes, surveys);
  return file.text();
}

std::string without_witness(const std::string& text, const NodeNames& nodes) {
  ConfigText file(text);
  for (const std::string& node : nodes) {
    file.erase({"nodes", node, "ccm", "mailbox_disks"});
    file.erase({"ccm", "mailbox_disks"});
    const TextPath arbiter = path_for_node(file, node, {"arbiter"});
    if (file.value(arbiter) == in_json("mailbox")) file.erase(arbiter);
    if (!file.has(arbiter) && !has_fence_device(file, node)) set_for_node(file, node, "takeover", "automatic", "false");
  }
  return file.text();
}

}  // namespace hapair::cli
