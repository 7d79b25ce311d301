#include "agent/storage/tool_output.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <sstream>
#include <utility>
#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

// Each line, split at its first `separator`.
std::vector<std::pair<std::string, std::string>> pairs_in(const std::string& output, char separator) {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t at = line.find(separator);
    if (at != std::string::npos) pairs.emplace_back(trimmed(line.substr(0, at)), trimmed(line.substr(at + 1)));
  }
  return pairs;
}

std::string unescaped(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) plain += text[i] == '\\' && i + 1 < text.size() ? text[++i] : text[i];
  return plain;
}

}  // namespace

std::vector<std::vector<std::string>> rows_in(const std::string& output, char separator) {
  std::vector<std::vector<std::string>> rows;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    std::vector<std::string>& row = rows.emplace_back();
    std::istringstream fields(line);
    for (std::string field; std::getline(fields, field, separator);) row.emplace_back(trimmed(field));
    row.resize(3);
  }
  return rows;
}

std::vector<std::string> physical_volumes_in(const std::string& output, std::string_view group) {
  std::vector<std::string> volumes;
  for (const auto& row : rows_in(output, '|')) {
    if (row[0] == group) volumes.push_back(row[1]);
  }
  return volumes;
}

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

std::vector<Signature> signatures_in(const std::string& output) {
  static const std::map<std::string, std::string Signature::*> kFields{{"TYPE", &Signature::type},
                                                                       {"LABEL", &Signature::label},
                                                                       {"UUID", &Signature::uuid},
                                                                       {"UUID_SUB", &Signature::member_uuid},
                                                                       {"PTTYPE", &Signature::partition_table}};
  std::vector<Signature> signatures;
  for (const auto& [name, value] : pairs_in(output, '=')) {
    if (name == "DEVNAME") signatures.push_back({unescaped(value)});
    const auto field = kFields.find(name);
    if (field != kFields.end() && !signatures.empty()) signatures.back().*field->second = unescaped(value);
  }
  return signatures;
}

// In the output, each vdev starts with its "type" line, and its other keys follow before the next vdev.
std::optional<ZfsLabel> zfs_label_in(const std::string& output) {
  std::optional<ZfsLabel> label;
  bool is_leaf = false;
  std::string guid;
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
    if (name == "guid" && is_leaf) label->leaves.insert(guid = value);
    const bool out_of_service = name == "offline" || name == "faulted" || name == "removed" || name == "not_present";
    if (out_of_service && is_leaf) label->leaves.erase(guid);
  }
  return label;
}

std::string array_uuid_in(const std::string& configuration, std::string_view array) {
  std::istringstream lines(configuration);
  bool in_array = false;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream message(line.substr(0, line.find('#')));
    std::string word;
    // A line that begins with white space continues the one before it.
    if (line.find_first_of(" \t") != 0 && message >> word) {
      std::string name;
      message >> name;
      in_array = word == "ARRAY" && (name == array || "/dev/md/" + name == array);
    }
    while (in_array && message >> word) {
      if (word.starts_with("UUID=") || word.starts_with("uuid=")) return plain_uuid(word.substr(word.find('=')));
    }
  }
  return {};
}

std::string plain_uuid(std::string_view uuid) {
  std::string digits = in_lower_case(std::string(uuid));
  std::erase_if(digits, [](unsigned char c) { return std::isxdigit(c) == 0; });
  return digits;
}

bool lists_all_members(const std::string& output) {
  std::set<std::string> active;
  std::set<std::string> present;
  for (const auto& [name, value] : pairs_in(output, ':')) {
    if (name == "Device Role") present.insert(value);
    for (std::size_t slot = 0; name == "Array State" && slot < std::min(value.find(' '), value.size()); ++slot) {
      if (value[slot] != '.') active.insert("Active device " + std::to_string(slot));
    }
  }
  return !active.empty() && std::ranges::includes(present, active);
}

}  // namespace hapair::agent
