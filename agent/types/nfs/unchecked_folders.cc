#include "agent/types/nfs/unchecked_folders.h"

#include <fstream>
#include <tuple>
#include "agent/base/os/folders.h"
#include "agent/types/nfs/nfs_exports.h"
#include "ccm/base/replace_file.h"

namespace hapair::files {

std::set<std::string> unchecked_folders(const std::string& state_folder, const Settings& settings) {
  const std::string file = state_folder + "/unchecked-folders";
  std::set<std::string> folders;
  if (std::ifstream list(file); list) {
    for (std::string line; std::getline(list, line);) folders.insert(line);
    return folders;
  }
  const bool was_served = path_exists(state_folder + "/nfsdcld/main.sqlite");
  std::string text;
  for (const NfsExport& entry : parse_exports(settings).exports) {
    if (was_served && !entry.folder.empty() && folders.insert(entry.folder).second) text += entry.folder + "\n";
  }
  // If the file system is full, the next call tries again.
  if (!path_exists(file)) std::ignore = replace_entry(file, text, Durability::on_disk);
  return folders;
}

}  // namespace hapair::files
