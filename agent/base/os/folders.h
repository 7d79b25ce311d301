// Reads folders and the kernel's attribute files. What cannot be read counts as empty.
#pragma once

#include <string>
#include <vector>

namespace hapair {

// Both are sorted. The names leave out "." and "..".
std::vector<std::string> names_in(const std::string& folder);
std::vector<std::string> paths_matching(const std::string& pattern);
// At most one page, without the line break.
std::string value_in(const std::string& path);
bool path_exists(const std::string& path);

}  // namespace hapair
