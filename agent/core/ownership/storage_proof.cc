#include "agent/core/ownership/storage_proof.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

std::optional<PoolIndex> other_pool_with(const EngineConfig& config, PoolIndex pool, const StorageIdentity& identity,
                                         const StorageRecordSet& records) {
  for (PoolIndex other = 0; other < config.pools.size(); ++other) {
    const auto record = records.find(config.pools[other].name);
    if (other == pool || record == records.end()) continue;
    for (const StorageName& name : config.pools[other].storage) {
      const StorageIdentity* theirs = identity_in(record->second.storage, name.key);
      if (theirs != nullptr && is_same_storage(*theirs, identity)) return other;
    }
  }
  return std::nullopt;
}

std::optional<StorageRefusal> refusal_of_new_names(const PoolPlan& plan, const StorageMap& seen,
                                                   const StorageMap& recorded) {
  StorageMap unnamed = recorded;
  for (const StorageName& name : plan.storage) unnamed.erase(name.key);
  for (const StorageName& name : plan.storage) {
    const StorageIdentity* found = identity_in(seen, name.key);
    if (unnamed.empty() || found == nullptr || recorded.contains(name.key)) continue;
    const auto differs = [&](const auto& entry) { return compare_storage(name, &entry.second, found).has_value(); };
    if (std::ranges::all_of(unnamed, differs)) return compare_storage(name, &unnamed.begin()->second, found);
  }
  return std::nullopt;
}

std::optional<StorageProof> StorageProof::from_plan(const PoolPlan& plan) {
  return plan.storage.empty() ? std::optional(StorageProof()) : std::nullopt;
}

// A certain refusal comes before one that may pass.
std::expected<StorageProof, StorageRefusal> StorageProof::from_record(const EngineConfig& config, PoolIndex pool,
                                                                      std::span<const StorageName> names,
                                                                      const StorageMap& seen,
                                                                      const StorageRecordSet& records) {
  const auto record = records.find(config.pools[pool].name);
  std::optional<StorageRefusal> first;
  for (const StorageName& name : names) {
    const StorageIdentity* found = identity_in(seen, name.key);
    std::optional<StorageRefusal> refusal =
        compare_storage(name, record == records.end() ? nullptr : identity_in(record->second.storage, name.key), found);
    if (const auto other = found == nullptr ? std::nullopt : other_pool_with(config, pool, *found, records))
      refusal = {StorageRefusal::Cause::other_pool, name.title, config.pools[*other].name.text()};
    if (refusal && !refusal->may_pass()) return std::unexpected(std::move(*refusal));
    if (!first) first = std::move(refusal);
  }
  if (first) return std::unexpected(std::move(*first));
  return StorageProof();
}

}  // namespace hapair::agent
