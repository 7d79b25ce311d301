#include "agent/types/files/settings.h"

#include <algorithm>
#include "agent/base/os/text.h"
#include "ccm/base/escape.h"

namespace hapair::files {

std::vector<std::string> split_trimmed(std::string_view text, std::string_view separators) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    if (!trimmed(part).empty()) parts.emplace_back(trimmed(part));
  }
  return parts;
}

std::vector<std::string> entries_of(std::string_view list) {
  std::vector<std::string> entries = split_trimmed(list, "\n");
  std::erase_if(entries, [](const std::string& entry) { return entry.starts_with('#'); });
  return entries;
}

std::string shown(std::string_view text) {
  constexpr std::size_t kLongestShown = 120;
  return "\"" + escaped(text.substr(0, kLongestShown)) + (text.size() > kLongestShown ? "...\"" : "\"");
}

bool lies_in(std::string_view path, std::string_view folder) {
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

}  // namespace hapair::files
