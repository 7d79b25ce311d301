// Checks that this node can use a pool's disks, and that they are the ones that the partner serves.
#pragma once

#include <set>
#include <string>
#include "agent/storage/layer.h"
#include "agent/types/needs.h"
#include "agent/types/rehearsal.h"

namespace hapair::agent {

inline constexpr Duration kToolTimeout = std::chrono::seconds(20);
inline constexpr const char* kRepairPath = "repair the connection to the disk";

class DiskCheck {
 public:
  explicit DiskCheck(Rehearsal& rehearsal) : rehearsal_(rehearsal) {}

  void check_disk(const Need& need);
  void check_same_disk(const Need& need);
  void check_members(const StorageLayer& layer, const Need& need);

 private:
  void follow_size(const BlockDevice& device);
  void compare_disk(const std::string& path, const BlockDevice& device);
  void compare_members(const std::string& title, const std::string& key, const Members& members);

  Rehearsal& rehearsal_;
  int missing_ = 0;
  std::set<std::string> sized_;  // each disk is checked once, however many of its partitions the pool uses
};

}  // namespace hapair::agent
