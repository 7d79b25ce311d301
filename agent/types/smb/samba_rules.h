// The settings of Samba on which hapair's promises rest. An included file cannot drop them. Pure.
#pragma once

#include <string>
#include "agent/types/smb/samba_access.h"
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// For the section [global], before any included file.
std::string required_settings(const SmbServer& server);

struct SmbInclude {
  std::string text;
  std::string parsed;                     // as testparm prints it
  std::vector<std::string> distrusted{};  // a sentence for each nested file or program that others can change
};

struct IncludeOverrides {
  std::string global;  // follows the included file
  std::string shares;  // follows hapair's own shares, which that file may extend
};
IncludeOverrides overrides_of_include(const SmbServer& server, const SmbInclude& include, const SambaAccess& access);

}  // namespace hapair::files
