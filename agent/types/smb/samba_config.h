// Writes the smb.conf of a pool's Samba server.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/types/files/settings.h"

namespace hapair::files {

// Looks up the clients' names, and creates missing share folders. What had to be left out comes first, as the
// comments "# refused: TEXT" and "# unresolved: TEXT". `included` is what testparm prints for the parameter `include`.
std::expected<std::string, std::string> samba_config(const Settings& settings, const std::string& included = {});
// Those of the addresses that the parameter `clients` does not admit, a line for each.
std::string refused_addresses(const Settings& settings, const std::vector<std::string>& addresses);

}  // namespace hapair::files
