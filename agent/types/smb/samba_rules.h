// The settings of Samba on which hapair's promises rest. An included file cannot drop them. Pure.
#pragma once

#include <string>
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// For the section [global], before any included file.
std::string required_settings(const SmbServer& server);
// Follows the included file, and ends in [global]. `included` is what testparm prints for that file.
std::string settings_after_include(const SmbServer& server, const std::string& included);

}  // namespace hapair::files
