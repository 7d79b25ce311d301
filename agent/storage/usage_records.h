// Remembers what each pool has started on this node, and which devices its names led to, until the kernel shows that
// the pool's storage is free. A link can move to another device meanwhile. The records outlast hapaird, but not a boot.
//
//   run_dir/storage/POOL    a line for each usage: its device IDs with commas or "-", a space, and the escaped usage
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/config/pool_config.h"
#include "agent/config/usage.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

class UsageRecords {
 public:
  explicit UsageRecords(std::string folder) : folder_(std::move(folder)) {}

  // Records the resource's usages, with the devices that they lead to now.
  void add(const PoolName& pool, const ResourceConfig& resource, Resolver& resolver);
  // For a pool that an earlier release has started. Does nothing if the pool has a record.
  void adopt(const PoolConfig& pool, Resolver& resolver);
  void clear(const PoolName& pool);
  // Forgets what the pool no longer has.
  void prune(const PoolConfig& pool);

  bool has(const PoolName& pool, const Usage& usage);
  // As BlockDevice::id().
  std::set<std::string> devices(const PoolName& pool, const Usage& usage);

 private:
  using Entries = std::map<std::string, std::set<std::string>>;  // by escaped usage

  Entries& entries_of(const PoolName& pool);
  void save(const PoolName& pool);
  [[nodiscard]] std::string file_of(const PoolName& pool) const { return folder_ + "/" + pool.text(); }

  std::string folder_;
  std::map<std::string, Entries> pools_;
};

}  // namespace hapair::agent
