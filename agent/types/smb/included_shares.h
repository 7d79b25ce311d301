// The shares that the file of the parameter `include` adds, as Samba understands that file.
#pragma once

#include <string>
#include <vector>
#include "agent/types/smb/samba_rules.h"

namespace hapair::files {

struct IncludedShare {
  std::string name;
  std::string path;    // as given; empty for the users' home folders
  std::string folder;  // contains its files: the path without the parts that Samba substitutes, or empty if unknown
  bool must_exist = false;  // the path is fixed, and no script creates it
};

// Leaves out those without files, and those of `server`, whose paths hapair sets. Pure.
std::vector<IncludedShare> included_shares(const SmbServer& server, const SmbInclude& include);

// hapaird's rules may run no program. So a running server saves its shares for them, with the links resolved.
std::string included_shares_file(const std::string& netns);
std::string included_shares_text(const std::vector<IncludedShare>& shares);
std::vector<IncludedShare> saved_included_shares(const Settings& settings);

}  // namespace hapair::files
