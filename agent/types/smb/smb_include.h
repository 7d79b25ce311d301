// Reads the file of the parameter `include`. smbd would read a named file again for each client, before hapair has
// checked it or added its own settings. So the server's configuration has a copy.
#pragma once

#include <expected>
#include <string>
#include "agent/types/smb/samba_rules.h"

namespace hapair::files {

// Fails if Samba cannot parse it.
std::expected<SmbInclude, std::string> read_include(const std::string& path);

}  // namespace hapair::files
