// A share's folder is created once. If it is missing later, its files are gone or were moved, and an empty folder would
// hide that from the administrator, and tell clients that synchronize to delete their copies.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// The shares' folders that have existed, relative to the pool's directory.
using KnownFolders = std::vector<std::string>;

struct FolderProblem {
  std::string text;
  bool has_vanished = false;
};
// Creates the folder, unless it is known.
std::expected<void, FolderProblem> provide_share_folder(const std::string& directory, const SmbShare& share,
                                                        const KnownFolders& known);
// The next record, a line for each folder. It forgets those that are no longer shared.
std::string folder_record(const std::string& directory, const std::vector<SmbShare>& shares, const KnownFolders& known);

}  // namespace hapair::files
