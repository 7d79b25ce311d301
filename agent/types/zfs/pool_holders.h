// Says why a ZFS pool cannot be exported. zpool only says that it is busy.
#pragma once

#include <set>
#include <string>

namespace hapair::files {

// What holds the pool's datasets and volumes, or an empty text if nothing shows. `points` are the folders on which
// datasets were mounted before the export was tried.
std::string name_pool_holders(const std::string& pool, std::set<std::string> points);

}  // namespace hapair::files
