#include "agent/tools/cli/apply/pair_file.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include "agent/base/os/secrets.h"
#include "agent/tools/cli/setup/early_boot_survey.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/config/pair_config.h"
#include "ccm/config/plain_json.h"

namespace hapair::cli {
namespace {

nlohmann::json member_of(const nlohmann::json& object, const std::string& key) {
  return object.is_object() && object.contains(key) ? object[key] : nlohmann::json();
}

TextPath below(TextPath path, const std::string& key) {
  path.push_back(key);
  return path;
}

// Empty if the value is missing or not a string.
std::string string_at(const ConfigText& file, const TextPath& path) {
  const auto value = nlohmann::json::parse(file.value(path), nullptr, false);
  return value.is_string() ? value.get<std::string>() : "";
}

std::vector<TextPath> elements_of(const ConfigText& file, const TextPath& list) {
  std::vector<TextPath> paths;
  while (file.has(below(list, std::to_string(paths.size()))))
    paths.push_back(below(list, std::to_string(paths.size())));
  return paths;
}

std::string section_text(const std::string& node, const ConfigText& file, const std::vector<std::string>& keys) {
  std::vector<std::string> members;
  for (const std::string& key : keys) {
    if (file.has({key})) members.push_back(file.member({key}));
  }
  std::string text = "    " + in_json(node) + ": {";
  for (const char c : "\n" + comma_lines(members)) text += c == '\n' ? std::string("\n    ") : std::string(1, c);
  return text + "\n    }";
}

void swap_values(ConfigText& file, const TextPath& object, const std::string& one, const std::string& other) {
  const std::string first = file.value(below(object, one));
  const std::string second = file.value(below(object, other));
  if (first.empty() || second.empty()) {
    if (!first.empty()) file.replace_member(below(object, one), in_json(other) + ": " + first);
    if (!second.empty()) file.replace_member(below(object, other), in_json(one) + ": " + second);
    return;
  }
  file.set(below(object, one), second);
  file.set(below(object, other), first);
}

void adapt_zones(ConfigText& file, const TextPath& link, const NodeSurvey& survey, std::vector<std::string>& changes) {
  const std::string own = string_at(file, below(link, "address"));
  const auto interface = survey.addresses.find(normal_address(own));
  if (!own.contains('%') || interface == survey.addresses.end() || own.ends_with("%" + interface->second)) return;
  for (const char* key : {"address", "partner_address"}) {
    const TextPath path = below(link, key);
    file.set(path, in_json(ccm::without_zone(string_at(file, path)) + "%" + interface->second));
  }
  changes.push_back(fmt::format("{} is now on {}", ccm::without_zone(own), interface->second));
}

void adapt_early_boot(ConfigText& file, const TextPath& rail, const NodeSurvey& survey,
                      std::vector<std::string>& changes) {
  const TextPath path = below(rail, "early_boot");
  if (!file.has(path)) return;
  const std::string name = string_at(file, below(rail, "name"));
  const auto interface = std::ranges::find(survey.interfaces, normal_address(string_at(file, below(rail, "address"))),
                                           &FoundInterface::address);
  if (interface == survey.interfaces.end() || !interface->early_boot || !interface->early_boot_change.empty()) {
    file.erase(path);
    changes.push_back("rail " + name + " starts with the system's network, not in the initramfs");
    return;
  }
  const std::string wanted = early_boot_json(*interface->early_boot, string_at(file, below(rail, "fabric")) == "verbs");
  if (parse_config_text(file.value(path)) == parse_config_text(wanted)) return;
  file.set(path, wanted);
  changes.push_back(fmt::format("rail {} starts in the initramfs on {}", name, interface->name));
}

std::expected<TextPath, std::string> only_device(const ConfigText& file, const std::string& node, const char* what,
                                                 const auto& matches) {
  std::vector<TextPath> devices = elements_of(file, path_for_node(file, node, {"fencing", "devices"}));
  std::erase_if(devices, [&](const TextPath& device) { return !matches(device); });
  if (devices.size() == 1 && (devices.front().front() == "nodes" || !file.has({"nodes"}))) return devices.front();
  return std::unexpected(
      fmt::format("the node does not have exactly one {} of its own; edit fencing.devices in the file instead", what));
}

}  // namespace

nlohmann::json parse_config_text(const std::string& text) {
  nlohmann::json root = nlohmann::json::parse(ccm::plain_json(text).value_or(""), nullptr, false, true);
  return root.is_object() ? root : nlohmann::json(nlohmann::json::value_t::discarded);
}

MergedFile merge_files(const std::string& own, const std::string& partner, const nlohmann::json& active) {
  constexpr std::array<std::string_view, 7> kCommon{"$schema", "pair",  "node",   "partner",
                                                    "arbiter", "pools", "run_dir"};
  const nlohmann::json ours = parse_config_text(own);
  const nlohmann::json theirs = parse_config_text(partner);
  std::set<std::string> keys;
  for (const nlohmann::json* root : {&ours, &theirs}) {
    for (const auto& [key, value] : root->items()) keys.insert(key);
  }
  MergedFile merged;
  for (const std::string& key : keys) {
    const nlohmann::json there = member_of(theirs, key);
    if (std::ranges::count(kCommon, key) == 0 && there != member_of(ours, key) && there != member_of(active, key))
      merged.separate_keys.push_back(key);
  }
  ConfigText file(own);
  const std::string sections =
      comma_lines({section_text(string_at(file, {"node"}), file, merged.separate_keys),
                   section_text(string_at(file, {"partner"}), ConfigText(partner), merged.separate_keys)});
  for (const std::string& key : merged.separate_keys) file.erase({key});
  file.erase({"partner"});
  file.replace_member({"node"}, "\"nodes\": {\n" + sections + "\n  }");
  merged.text = file.text();
  return merged;
}

std::string file_of_node(const std::string& shared, const std::string& node, const nlohmann::json& document) {
  const ConfigText original(shared);
  ConfigText file(shared);
  file.replace_member({"nodes"}, "\"node\": " + in_json(node));
  for (const auto& [key, value] : document.items()) {
    if (!original.has({"nodes", node, key})) continue;
    if (file.has({key})) {
      file.set({key}, value.dump());
      continue;
    }
    std::string member = original.member({"nodes", node, key});
    for (std::size_t at = member.find("\n    "); at != std::string::npos; at = member.find("\n    ", at + 1))
      member.erase(at + 1, 4);
    file.append({}, member);
  }
  return file.text();
}

std::string mirrored_file(const std::string& own) {
  ConfigText file(own);
  swap_values(file, {}, "node", "partner");
  swap_values(file, {"pacemaker"}, "node", "partner_node");
  for (const char* list : {"rails", "networks"}) {
    for (const TextPath& link : elements_of(file, {"ccm", list})) swap_values(file, link, "address", "partner_address");
  }
  return file.text();
}

TextPath path_for_node(const ConfigText& file, const std::string& node, const TextPath& path) {
  TextPath in_section{"nodes", node};
  in_section.insert(in_section.end(), path.begin(), path.end());
  return file.has(in_section) ? in_section : path;
}

std::vector<std::string> adapt_links(ConfigText& file, const std::string& node, const NodeSurvey& survey) {
  std::vector<std::string> changes;
  for (const char* list : {"rails", "networks"}) {
    for (const TextPath& link : elements_of(file, {"nodes", node, "ccm", list})) {
      adapt_zones(file, link, survey, changes);
      adapt_early_boot(file, link, survey, changes);
    }
  }
  return changes;
}

std::expected<TextPath, std::string> bmc_address_path(const ConfigText& file, const std::string& node) {
  const auto option = [](const TextPath& device, const char* name) { return below(below(device, "options"), name); };
  const auto device = only_device(file, node, "BMC", [&](const TextPath& each) {
    return file.has(option(each, "ip")) && !file.has(option(each, "plug")) && !file.has(option(each, "port"));
  });
  return device ? option(*device, "ip") : device;
}

std::expected<void, std::string> replace_power_device(ConfigText& file, const std::string& node,
                                                      const PlannedFence& fence) {
  const auto device = only_device(file, node, "power device", [&](const TextPath& each) {
    const std::string type = string_at(file, below(each, "type"));
    return type != "scsi" && type != "poison";
  });
  if (!device) return std::unexpected(device.error());
  const bool ipmi = fence.agent == "ipmi";
  file.erase(below(*device, ipmi ? "agent" : "type"));
  file.set(below(*device, ipmi ? "type" : "agent"), in_json(fence.agent));
  file.set(below(*device, "options"), options_json(fence));
  return {};
}

bool has_password(const std::string& text) {
  const nlohmann::json flat = parse_config_text(text).flatten();
  for (const auto& [pointer, value] : flat.items()) {
    const std::string name = pointer.substr(pointer.rfind('/') + 1);
    if (agent::names_password(name)) return true;
    if (pointer.contains("/fencing/devices/") && agent::names_secret(name) && !name.ends_with("_script")) return true;
  }
  return false;
}

}  // namespace hapair::cli
