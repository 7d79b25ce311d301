// The settings of Samba on which hapair's promises rest. An included file cannot drop them. Pure.
#pragma once

#include <string>
#include <utility>
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// For the section [global], before any included file.
std::string required_settings(const SmbServer& server);

// A line's name, in lower case and without spaces, and its value. Both are empty if it is no setting.
std::pair<std::string, std::string> setting_in(const std::string& line);

struct SmbInclude {
  std::string text;
  std::string parsed;  // as testparm prints it
};

struct IncludeOverrides {
  std::string global;  // follows the included file
  std::string shares;  // follows hapair's own shares, which that file may extend
  std::string warning;
};
IncludeOverrides overrides_of_include(const SmbServer& server, const SmbInclude& include);

}  // namespace hapair::files
