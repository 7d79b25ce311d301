// Writes the smb.conf of a pool's Samba server.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/types/files/settings.h"
#include "agent/types/smb/samba_rules.h"
#include "agent/types/smb/share_folders.h"

namespace hapair::files {

// Looks up the clients' names, and creates the folders of new shares. What had to be left out comes first, as the
// comments "# refused: TEXT" and "# unresolved: TEXT". `strangers` lists the users who must not log in.
std::expected<std::string, std::string> samba_config(const Settings& settings, const SmbInclude& include = {},
                                                     const KnownFolders& known = {}, const std::string& strangers = "");
// Empty if the address has none.
std::string reverse_name(const std::string& address);
// Those of the addresses that the parameter `clients` does not admit, a line for each.
std::string refused_addresses(const Settings& settings, const std::vector<std::string>& addresses);

}  // namespace hapair::files
