// The disks behind the pools' names: which one each node's name leads to, and which one really has a pool's data.
//
// pool-a is a file system on one disk. pool-b is a mirror, of which a node sees one half.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/core/model/storage_identity.h"
#include "tests/scenario/checker.h"
#include "tests/scenario/configuration.h"

namespace hapair::world {

using PhysicalDisk = std::size_t;

enum class Miswiring : std::uint8_t {
  swapped,   // the names of pool-a and pool-b lead to each other's disks
  clone,     // an array's snapshot
  replaced,  // a disk with another file system
  stale,     // the half of a mirror that dropped out; for pool-a, a clone
};

class PhysicalDisks {
 public:
  PhysicalDisks();

  void miswire(NodeIndex node, DiskIndex name, Miswiring how);
  // An operator gives the pool a new disk on both nodes. It has the pool's data once it is accepted.
  void connect_new_disk(DiskIndex name);
  void on_accepted(NodeIndex node, DiskIndex name) { rightful_.at(name) = named(node, name); }
  // A member of the mirror is replaced in service.
  void replace_member();
  void repair(NodeIndex node) { wiring_.at(node) = rightful_; }
  void on_opened(NodeIndex node, DiskIndex name) { opened_.at(node).at(name) = named(node, name); }

  [[nodiscard]] PhysicalDisk named(NodeIndex node, DiskIndex name) const { return wiring_.at(node).at(name); }
  // The disk that the name led to when the node last opened it.
  [[nodiscard]] PhysicalDisk opened(NodeIndex node, DiskIndex name) const { return opened_.at(node).at(name); }
  [[nodiscard]] bool is_right(NodeIndex node, DiskIndex name) const { return named(node, name) == rightful_.at(name); }
  [[nodiscard]] const agent::StorageIdentity& identity(PhysicalDisk disk) const { return disks_.at(disk); }

 private:
  using Wiring = std::array<PhysicalDisk, kSpareDisk + 1>;

  PhysicalDisk add_disk(bool mirror);
  std::string new_id(const char* kind);

  std::vector<agent::StorageIdentity> disks_;
  int ids_ = 0;
  Wiring rightful_{};
  std::array<Wiring, 2> wiring_{};
  std::array<Wiring, 2> opened_{};
};

}  // namespace hapair::world
