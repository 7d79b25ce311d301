#include "ccm/config/shared_file.h"

#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "ccm/base/fd.h"

namespace hapair::ccm {
namespace {

constexpr std::size_t kMaxHostName = 255;

std::string own_name(const std::string& config_file, const nlohmann::json& nodes) {
  if (const char* given = std::getenv("HAPAIR_NODE"); given != nullptr && *given != '\0') return given;
  if (const auto written = read_file(std::filesystem::path(config_file).replace_filename("node"), kMaxHostName))
    return written->substr(0, written->find_first_of(" \t\r\n"));
  std::array<char, kMaxHostName + 1> host{};
  ::gethostname(host.data(), kMaxHostName);
  std::string name = host.data();
  return nodes.contains(name) ? name : name.substr(0, name.find('.'));
}

bool check_sections(const nlohmann::json& root, ConfigProblems& problems) {
  const nlohmann::json& nodes = root["nodes"];
  if (!nodes.is_object() || nodes.size() != 2 || !nodes.front().is_object() || !nodes.back().is_object()) {
    problems.add("nodes", "something else", R"(one object for each of the two nodes: {"alpha": {...}, "beta": {...}})");
    return false;
  }
  for (const char* key : {"node", "partner"}) {
    if (root.contains(key)) problems.add_sentence(key, "\"nodes\" names both nodes already; remove this key");
  }
  for (const auto& [name, section] : nodes.items()) {
    for (const char* key : {"pair", "node", "partner", "nodes", "arbiter", "pools", "run_dir"}) {
      if (section.contains(key))
        problems.add_sentence("nodes." + name + "." + key, "this key cannot differ between the nodes; remove it here");
    }
  }
  return true;
}

}  // namespace

std::optional<std::string> select_node(nlohmann::json& root, const std::string& node, ConfigProblems& problems) {
  if (!check_sections(root, problems)) return std::nullopt;
  const nlohmann::json nodes = root["nodes"];
  std::string name = node.empty() ? own_name(problems.source().file(), nodes) : node;
  const std::string& first = nodes.begin().key();
  const std::string& second = std::next(nodes.begin()).key();
  if (!nodes.contains(name)) {
    problems.add_sentence("nodes", "this node is called \"" + name + "\", which is neither \"" + first + "\" nor \"" +
                                       second +
                                       "\"; write its name into the file \"node\" beside this one, or set HAPAIR_NODE");
    return std::nullopt;
  }
  root.erase("nodes");
  root.merge_patch(nodes[name]);
  root["node"] = name;
  root["partner"] = name == first ? second : first;
  return name;
}

}  // namespace hapair::ccm
