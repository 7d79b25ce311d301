// Turns the configured exports into the file that exportfs reads, and compares them with what the server has.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "agent/types/nfs/nfs_exports.h"

namespace hapair::files {

struct ExportTable {
  std::vector<NfsExport> exports;       // with real paths, complete options, and addresses in place of names
  std::vector<std::string> problems;    // in the configuration or the folders
  std::vector<std::string> unresolved;  // a sentence for each name that has no address now
};

// Looks at the folders, and looks up the names. Each folder gets subtree_check, unless it is one of `unchecked`.
ExportTable resolve_exports(const Settings& settings, const std::set<std::string>& unchecked = {});
// The problems come first, as the comments "# refused: TEXT" and "# unresolved: TEXT".
std::string exports_file(const ExportTable& table);
// `wanted` is a result of exports_file(), `etab` is mountd's table, and `kernel` is the kernel's export cache, which
// has only what clients have used. Returns the first difference, or an empty string. Pure.
std::string export_difference(std::string_view wanted, std::string_view etab, std::string_view kernel);

}  // namespace hapair::files
