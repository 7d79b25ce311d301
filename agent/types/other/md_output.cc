#include "agent/types/other/md_output.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>
#include "agent/base/os/text.h"
#include "agent/storage/tool_output.h"

namespace hapair::agent {

std::string array_uuid_in(const std::string& configuration, std::string_view array) {
  std::istringstream lines(configuration);
  bool in_array = false;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    std::string word;
    // A line that begins with white space continues the one before it.
    if (line.find_first_of(" \t") != 0 && words >> word) {
      std::string name;
      words >> name;
      in_array = word == "ARRAY" && (name == array || "/dev/md/" + name == array);
    }
    while (in_array && words >> word) {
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
