#include "agent/base/os/folders.h"

#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <unistd.h>

#include <algorithm>

#include "ccm/base/fd.h"

namespace hapair {

std::vector<std::string> names_in(const std::string& folder) {
  std::vector<std::string> names;
  DIR* const listing = ::opendir(folder.c_str());
  if (listing == nullptr) return names;
  while (const dirent* entry = ::readdir(listing)) {
    const std::string_view name = static_cast<const char*>(entry->d_name);
    if (name != "." && name != "..") names.emplace_back(name);
  }
  ::closedir(listing);
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> paths_matching(const std::string& pattern) {
  glob_t found{};
  ::glob(pattern.c_str(), 0, nullptr, &found);
  std::vector<std::string> paths(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return paths;
}

std::string value_in(const std::string& path) {
  constexpr std::size_t kPageBytes = 4096;
  std::string value(kPageBytes, '\0');
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  value.resize(static_cast<std::size_t>(std::max<ssize_t>(::read(file.get(), value.data(), value.size()), 0)));
  return value.erase(value.find_last_not_of(" \n") + 1);
}

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace hapair
