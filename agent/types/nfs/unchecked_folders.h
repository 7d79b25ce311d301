// The folders that a pool has exported before hapair checked subtrees. Their clients' file handles lack the parent
// folder, which the check needs, so it would make them stale at the next move.
#pragma once

#include <set>
#include <string>
#include "agent/types/files/settings.h"

namespace hapair::files {

// Reads the list in the pool's state folder. The first call writes it, and must come before nfsdcld's first start.
// The folders are as in NfsExport::folder.
std::set<std::string> unchecked_folders(const std::string& state_folder, const Settings& settings);

}  // namespace hapair::files
