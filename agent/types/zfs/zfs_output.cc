#include "agent/types/zfs/zfs_output.h"

#include <sstream>
#include "agent/base/os/text.h"
#include "agent/storage/tool_output.h"

namespace hapair::agent {

std::vector<std::string> vdev_paths_in(const std::string& output, bool with_caches) {
  std::vector<std::string> paths;
  std::istringstream lines(output);
  std::string line;
  std::getline(lines, line);  // the pool itself, which may be called "cache"
  while (std::getline(lines >> std::ws, line)) {
    const std::string name = line.substr(0, line.find_first_of(line.starts_with('/') ? "\t" : " \t"));
    if ((name == "cache" && !with_caches) || name == "spare") break;
    if (name.starts_with('/')) paths.push_back(name);
  }
  return paths;
}

// Each level of the table is indented by two more spaces. Caches and spares come last.
std::size_t top_level_vdevs_in(const std::string& output) {
  constexpr std::string_view kFirstLevel = "\t  ";
  std::size_t count = 0;
  std::istringstream lines(output.substr(std::min(output.find("CKSUM"), output.size())));
  for (std::string line; std::getline(lines, line);) {
    if (trimmed(line) == "cache" || trimmed(line) == "spares") break;
    if (line.starts_with(kFirstLevel) && line.find_first_not_of(kFirstLevel) == kFirstLevel.size()) ++count;
  }
  return count;
}

// In the output, each vdev starts with its "type" line, and its other keys follow before the next vdev.
std::optional<ZfsLabel> zfs_label_in(const std::string& output) {
  std::optional<ZfsLabel> label;
  bool is_leaf = false;
  std::string guid;
  std::size_t disks = 0;
  std::size_t redundant = 0;
  for (const auto& [name, value] : pairs_in(output, ':')) {
    if (name == "version") {
      if (label) break;  // zdb prints another copy if the copies differ; use the first
      label.emplace();
    }
    if (!label) continue;
    if (name == "state") label->destroyed = value == "2";
    if (name == "txg") label->detached = value == "0";
    if (name == "vdev_children") label->top_level_vdevs = parse_number<std::size_t>(value).value_or(0);
    if (name == "type") is_leaf = value == "'disk'" || value == "'file'";
    if (name == "type" && is_leaf) ++disks;
    if (name == "nparity") redundant = parse_number<std::size_t>(value).value_or(0);
    if (name == "type" && redundant > 0 && !is_leaf) ++redundant;  // a replacement has two disks in one place
    if (name == "guid" && is_leaf) label->leaves.insert(guid = value);
    const bool out_of_service = name == "offline" || name == "faulted" || name == "removed" || name == "not_present";
    if (out_of_service && is_leaf) label->leaves.erase(guid);
  }
  if (label && redundant > 0 && disks > redundant) label->needed_leaves = disks - redundant;
  return label;
}

}  // namespace hapair::agent
