// The steps of `hapair restore` on this node. They never replace a file, and change nothing on a server in use.
#pragma once

#include <expected>
#include <string>
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

// A server keeps its own file. The backup's copy is put beside it, under a name with this ending.
inline constexpr const char* kBackupCopySuffix = ".from-backup";

// Fails unless this node is fresh, or an interrupted restore of the same backup has configured it.
std::expected<void, std::string> check_restorable(const Common& common, const Delivery& delivery);
// Also checks the configuration as `hapair apply` would after the restore, with copies of the files in memory.
std::expected<RestorePlan, std::string> plan_restore(const Common& common, const Delivery& delivery);
std::expected<void, std::string> restore_files(const Common& common, const Delivery& delivery);
// Creates those of the delivery's `secrets` that this node lacks, on any server.
std::expected<void, std::string> create_missing_files(const Delivery& delivery);
FileAttributes configuration_attributes(const Delivery& delivery);

}  // namespace hapair::cli
