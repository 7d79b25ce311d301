// Observes one node from outside, without asking its software.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "deploy/demo/watcher/holding.h"

namespace hapair::demo {

class NodeView {
 public:
  NodeView(const WatchedNode& node, const std::vector<WatchedPool>& pools);

  // Takes a sample. `with_luns` includes tgtd's open files, which cost more than all the rest.
  void look(Instant now, bool with_luns);
  [[nodiscard]] bool holds(std::size_t pool, Holding holding) const {
    return held_[pool][static_cast<std::size_t>(holding)];
  }
  [[nodiscard]] bool holds_any(std::size_t pool) const;
  [[nodiscard]] const std::string& name() const { return node_.name; }

 private:
  struct Disk {
    std::string superblock;  // a path under /sys/fs that exists while the file system is in use
    // The loop device's diskseq file. Its value rises when the device is reused. Linux before 5.15 has no such file, so
    // a later user's file system is attributed to this node.
    std::string sequence_file;
    std::string sequence;  // the diskseq value when this node was powered on
    [[nodiscard]] std::string sequence_now() const;
    [[nodiscard]] bool mounted() const;
  };
  // Follows the node across a reboot: a new power file means new namespaces and loop devices. While there is no power
  // file, the previous boot's namespaces and devices are still watched.
  void follow_power();
  void open_address_socket(const std::string& netns);
  void look_at_addresses();
  void look_at_luns(Instant now);
  [[nodiscard]] pid_t find_tgtd() const;

  WatchedNode node_;
  const std::vector<WatchedPool>& pools_;
  std::vector<std::array<bool, kHoldings.size()>> held_;  // by pool
  std::vector<Disk> disks_;                               // by pool
  ino_t power_inode_ = 0;
  std::int64_t power_written_ns_ = 0;
  Fd addresses_;           // an rtnetlink socket in the node's network namespace
  Fd pid_namespace_held_;  // kept open, so that no later namespace reuses its inode number
  ino_t pid_namespace_ = 0;
  pid_t tgtd_ = 0;
  Instant next_search_;
};

}  // namespace hapair::demo
