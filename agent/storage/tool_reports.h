// What only LVM's and ZFS's own programs can tell: the disks of a group or pool, and how a volume caches writes.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/config/pool_config.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

struct ToolReports {
  MemberDisks members;
  std::set<std::string> thin_volumes;           // "GROUP/VOLUME"
  std::map<std::string, std::string> zfs_sync;  // the value of the ZFS property `sync`, by dataset or volume
  std::set<std::string> unanswered;             // "lvm/" and "zfs/POOL", if the last query of their caches failed
};

struct ToolQuery {
  enum class Kind : std::uint8_t { lvm_disks, lvm_volumes, zfs_disks, zfs_sync };
  Kind kind = Kind::lvm_disks;
  std::string zfs_pool{};

  // The query changes nothing and takes no LVM lock.
  [[nodiscard]] ProcessSpec call() const;
  // A query that failed leaves the earlier answers as they are.
  void take(const ProcessResult& result, ToolReports& reports) const;
};

// The queries for these pools' storage. ZFS queries cover only the ZFS pools that are imported on this node.
std::vector<ToolQuery> lvm_queries(const std::vector<PoolConfig>& pools);
std::vector<ToolQuery> zfs_queries(const std::vector<PoolConfig>& pools);

}  // namespace hapair::agent
