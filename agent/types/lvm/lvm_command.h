// The command line of each LVM command that looks at disks.
#pragma once

#include <string>
#include <vector>

namespace hapair::agent {

// LVM remembers which disks are physical volumes, and would overlook one that the partner has created since.
inline std::vector<std::string> lvm_command(std::vector<std::string> words) {
  words.insert(words.begin() + 1, "--nohints");
  words.insert(words.begin(), "lvm");
  return words;
}

}  // namespace hapair::agent
