// The actions of ocf:hapair:nfs-server: a kernel NFS server for one pool. See docs/nfs.md.
#pragma once

#include <string>
#include "agent/types/files/ocf_result.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

OcfResult run_nfs_action(const std::string& action, const Settings& settings, const std::string& resource);

}  // namespace hapair::files
