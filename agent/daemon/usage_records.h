// Remembers the storage that each pool has started on this node, and the devices that its names resolved to, because a
// symbolic link can move. An entry stays until the storage is free. It survives a restart of hapaird, but not a reboot.
//
//   run_dir/storage/POOL    a line for each usage: its device IDs with commas or "-", a space, and the escaped usage
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/config/policy_config.h"
#include "agent/storage/resolver.h"
#include "agent/types/pool_usages.h"

namespace hapair::agent {

class UsageRecords {
 public:
  explicit UsageRecords(std::string folder) : folder_(std::move(folder)) {}

  // Records the resource's usages, with the devices that they resolve to now.
  void add(const PoolName& pool, const ResourceConfig& resource, Resolver& resolver);
  // Creates the record for a pool that an earlier release started. Does nothing if the pool has a record.
  void adopt(const PoolConfig& pool, Resolver& resolver);
  void clear(const PoolName& pool);
  // Removes the entries for storage that the pool's configuration no longer has.
  void prune(const PoolConfig& pool);

  bool has(const PoolName& pool, const Usage& usage);
  // The recorded devices, as BlockDevice::id() strings.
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
