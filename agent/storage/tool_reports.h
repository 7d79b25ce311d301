// What only the programs of LVM, ZFS and DRBD can tell: the disks below their storage, and how a volume caches writes.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

struct ToolReports {
  MemberDisks members;
  std::set<std::string> thin_volumes;           // "GROUP/VOLUME"
  std::map<std::string, std::string> zfs_sync;  // the value of the ZFS property `sync`, by dataset or volume
  std::set<std::string> unanswered;             // "lvm/" and "zfs/POOL", if the last query of their caches failed
};

struct ToolQuery {
  enum class Kind : std::uint8_t { lvm_disks, lvm_volumes, zfs_disks, zfs_sync, drbd_disk };
  Kind kind = Kind::lvm_disks;
  std::string name{};  // of the ZFS pool or DRBD resource

  // The query changes nothing and takes no LVM lock.
  [[nodiscard]] std::vector<std::string> words() const;
  [[nodiscard]] ProcessSpec call() const;
  // A query that failed leaves the earlier answers as they are.
  void take(const ProcessResult& result, ToolReports& reports) const;
};

// The queries for this storage. Those of LVM and DRBD have lasting answers. Those of ZFS cover only the ZFS pools that
// are imported on this node.
std::vector<ToolQuery> disk_queries(const Usages& usages);
std::vector<ToolQuery> zfs_queries(const Usages& usages);
bool is_zfs_pool_imported(const std::string& pool);
// Runs all of those queries, and waits for them.
ToolReports ask_tools(const Usages& usages);

}  // namespace hapair::agent
