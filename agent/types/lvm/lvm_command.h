// The command line of each LVM command that looks at disks.
#pragma once

#include <string>
#include <vector>

#include "ccm/base/fd.h"

namespace hapair::agent {

// LVM remembers which disks are physical volumes, and would overlook one that the partner has created since. Without
// that memory it reads every disk, so hapair-scan hides a DRBD device that holds its I/O.
inline std::vector<std::string> lvm_command(std::vector<std::string> words) {
  words.insert(words.begin() + 1, "--nohints");
  words.insert(words.begin(), "lvm");
  const std::string drbd = read_file("/proc/drbd", 1U << 20).value_or("");
  if (drbd.contains(" s-") || drbd.contains(" sa")) words.insert(words.begin(), "hapair-scan");
  return words;
}

}  // namespace hapair::agent
