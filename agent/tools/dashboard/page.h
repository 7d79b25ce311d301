// The page's files. The build puts its own into the program (agent/tools/dashboard/page), and the plotting library is
// read from the system's package.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hapair::dashboard {

struct PageFile {
  std::string content;
  std::string_view type;
};

// `path` is that of a request. Empty if there is no such file.
std::optional<PageFile> page_file(std::string_view path);

}  // namespace hapair::dashboard
