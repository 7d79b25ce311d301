// The settings of Samba on which hapair's promises rest. An included file cannot drop them. Pure.
#pragma once

#include <string>
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// For the section [global], before any included file.
std::string required_settings(const SmbServer& server);

struct IncludeOverrides {
  std::string global;  // follows the included file
  std::string shares;  // follows hapair's own shares, which that file may extend
};
// `included` is what testparm prints for the included file.
IncludeOverrides overrides_of_include(const SmbServer& server, const std::string& included);

}  // namespace hapair::files
