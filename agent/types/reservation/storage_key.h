// The key from which the reservation keys are derived. While this node holds disks, it is the key that they were
// reserved with, even if key_file has been replaced or removed since.
#pragma once

#include <expected>
#include <string>

#include "ccm/wire/mac.h"

namespace hapair::agent {

// Set `reserving` if disks are about to be reserved with the returned key.
std::expected<ccm::Key, std::string> storage_key(const std::string& key_file, const std::string& run_dir,
                                                 bool reserving);

}  // namespace hapair::agent
