// The parameters of a file server resource, and what can be wrong with them.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::files {

// Returns the value of a parameter, or an empty string.
using Settings = std::function<std::string(std::string_view)>;

struct SettingProblem {
  std::string parameter;
  std::string text;        // includes the remedy
  bool tolerated = false;  // `hapair check` refuses it, but the agent uses the value as earlier releases did
};

// The trimmed lines of a list parameter, without empty lines and comments.
std::vector<std::string> entries_of(std::string_view list);
// The trimmed parts that are not empty.
std::vector<std::string> split_trimmed(std::string_view text, std::string_view separators);
// In quotes, with control characters escaped.
std::string shown(std::string_view text);
// Whether `path` is `folder` or lies below it. Both must be normalized.
bool lies_in(std::string_view path, std::string_view folder);

}  // namespace hapair::files
