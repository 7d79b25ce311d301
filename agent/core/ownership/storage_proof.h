// The second proof that a start needs, beside the TakeoverPermit: the resource's names lead to the pool's storage. Its
// constructor is private, and only it can make the command to start a resource.
#pragma once

#include <expected>
#include <optional>
#include <span>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/storage_match.h"

namespace hapair::agent {

class StorageProof {
 public:
  // None of the pool's resources names any storage.
  static std::optional<StorageProof> from_plan(const PoolPlan& plan);
  // `seen` was read while this node had its permit. Each name leads to what `records` has for the pool, or else has no
  // record, and none leads to what they have for another pool of `config`.
  static std::expected<StorageProof, StorageRefusal> from_record(const EngineConfig& config, PoolIndex pool,
                                                                 std::span<const StorageName> names,
                                                                 const StorageMap& seen,
                                                                 const StorageRecordSet& records);

  [[nodiscard]] RunResource start(ResourceId resource, Duration timeout, DiskCare care) const {
    return {resource, ResourceAction::start, timeout, care};
  }

 private:
  StorageProof() = default;
};

// For nodes that do not agree on the pool's names. If the record has storage under a name that this node lacks, a name
// that the record lacks must lead to that storage.
std::optional<StorageRefusal> refusal_of_new_names(const PoolPlan& plan, const StorageMap& seen,
                                                   const StorageMap& recorded);
// The first pool other than `pool` that is configured with a name under which `identity` is recorded.
std::optional<PoolIndex> other_pool_with(const EngineConfig& config, PoolIndex pool, const StorageIdentity& identity,
                                         const StorageRecordSet& records);

}  // namespace hapair::agent
