// The actions of ocf:hapair:smb-server: a Samba server for one pool. See docs/smb.md.
#pragma once

#include <string>
#include "agent/types/files/ocf_result.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

OcfResult run_smb_action(const std::string& action, const Settings& settings, const std::string& resource);

}  // namespace hapair::files
