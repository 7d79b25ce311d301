// Compares the storage that a name leads to with the storage that was recorded for it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/model/storage_identity.h"

namespace hapair::agent {

// Why a pool must not start on what a name leads to.
struct StorageRefusal {
  enum class Cause : std::uint8_t {
    missing,          // it is recorded, and is not found or cannot be read
    other,            // it is other storage
    clone,            // it has the recorded content on another disk
    stale,            // it lacks the newest metadata, like the old half of a mirror
    other_pool,       // `expected` names the pool for which it is recorded
    record_outdated,  // the partner has a newer record, which this node has not received
    record_lost,      // this node's record is unreadable, and the partner has not replaced it
    unconfirmed,      // it is new, and the partner may be using it for another pool
  };
  Cause cause = Cause::missing;
  std::string title{};
  std::string expected{};
  std::string found{};

  // A late disk or the partner's record may end it.
  [[nodiscard]] bool may_pass() const {
    return cause != Cause::other && cause != Cause::clone && cause != Cause::other_pool;
  }
  bool operator==(const StorageRefusal&) const = default;
};

// `recorded` or `seen` may be null. Growth, a new path, and a missing, added or replaced member are no difference.
std::optional<StorageRefusal> compare_storage(const StorageName& name, const StorageIdentity* recorded,
                                              const StorageIdentity* seen);
// Whether two pools that use these would write to the same place.
bool is_same_storage(const StorageIdentity& one, const StorageIdentity& other);
// `recorded` with what the node that serves it has seen. Unchanged if that is other storage.
StorageIdentity updated_identity(const StorageIdentity& recorded, const StorageIdentity& seen);
// Null if there is no entry.
const StorageIdentity* identity_in(const StorageMap& storage, StorageKey key);

}  // namespace hapair::agent
