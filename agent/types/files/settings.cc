#include "agent/types/files/settings.h"

#include <algorithm>
#include <cctype>
#include "ccm/base/escape.h"

namespace hapair::files {

std::vector<std::string> split_trimmed(std::string_view text, std::string_view separators) {
  constexpr std::string_view kBlanks = " \t\r\n";
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    if (const std::size_t first = part.find_first_not_of(kBlanks); first != std::string_view::npos)
      parts.emplace_back(part.substr(first, part.find_last_not_of(kBlanks) + 1 - first));
  }
  return parts;
}

std::vector<std::string> entries_of(std::string_view list) {
  std::vector<std::string> entries = split_trimmed(list, "\n");
  std::erase_if(entries, [](const std::string& entry) { return entry.starts_with('#'); });
  return entries;
}

bool is_made_of(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || others.contains(c);
  });
}

std::string in_lower_case(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return text;
}

std::string shown(std::string_view text) {
  constexpr std::size_t kLongestShown = 120;
  return "\"" + escaped(text.substr(0, kLongestShown)) + (text.size() > kLongestShown ? "...\"" : "\"");
}

bool lies_in(std::string_view path, std::string_view folder) {
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

}  // namespace hapair::files
