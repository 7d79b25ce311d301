// Finds the mount of an open file without asking its file system, which may have shut down.
#pragma once

#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include "ccm/base/fd.h"

namespace hapair::files {

inline std::optional<std::uint64_t> mount_id_of(const Fd& file, const std::string& proc = "/proc") {
  std::ifstream info(proc + "/self/fdinfo/" + std::to_string(file.get()));
  std::uint64_t id = 0;
  for (std::string word; info >> word;) {
    if (word == "mnt_id:" && info >> id) return id;
  }
  return std::nullopt;
}

}  // namespace hapair::files
