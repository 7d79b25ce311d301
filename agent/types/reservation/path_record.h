// Records which paths of a multipath disk are known to be registered, in a file that does not survive a reboot.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <set>
#include <string>

namespace hapair::agent {

class PathRecord {
 public:
  struct Content {
    std::size_t keys = 0;         // how often the disk listed this node's key
    std::set<std::string> ids{};  // BlockDevice::id() of each path
  };

  PathRecord(dev_t map, const std::string& run_dir) : file_(run_dir + "/multipath-paths-" + std::to_string(map)) {}

  // Empty if there is no record. The paths are then tested again, so a failed write does no harm.
  [[nodiscard]] Content read() const;
  void write(const Content& content) const;

 private:
  std::string file_;
};

}  // namespace hapair::agent
