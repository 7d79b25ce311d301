// Finds SMB shares whose limits a share of a folder above them undoes. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// A sentence for each such share. Groups are not looked up, so users are compared as they are written.
std::vector<std::string> bypassed_shares(const std::vector<SmbShare>& shares);

}  // namespace hapair::files
