// Records the disks that this node has reserved for its pools, in files that do not survive a reboot:
//
//   run_dir/reservations/pool-a+disks    one disk per line: "/dev/disk/by-id/...\n"
//
// A file is written before a disk is touched. A stop removes it, unless the partner may have preempted this node.
// If a recorded disk has another holder, this node was preempted. It must then preempt nobody until it has
// reserved them again, which needs a permit.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::agent {

class HeldRecord {
 public:
  explicit HeldRecord(const std::string& run_dir, const std::string& name = "reservations")
      : folder_(run_dir + "/" + name) {}

  // `title` is "pool-a/disks".
  std::expected<void, std::string> write(const std::string& title, const std::vector<std::string>& devices) const;
  void remove(const std::string& title) const;
  // The disks of all resources.
  [[nodiscard]] std::expected<std::vector<std::string>, std::string> devices() const;
  [[nodiscard]] std::expected<std::vector<std::vector<std::string>>, std::string> all() const;
  // Empty if there is no record.
  [[nodiscard]] std::vector<std::string> devices_of(const std::string& title) const;
  // The time since the record was written.
  [[nodiscard]] Duration age_of(const std::string& title) const;

 private:
  [[nodiscard]] std::string path_of(std::string title) const;

  std::string folder_;
};

}  // namespace hapair::agent
