// What a pool's storage is, as opposed to what it is called. docs/safety.md has the argument.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ccm/base/ids.h"

namespace hapair::agent {

// The hash of a name in the configuration.
using StorageKey = std::uint64_t;

// A disk, volume group, ZFS pool or array that a resource starts from.
struct StorageName {
  StorageKey key = 0;
  std::string title;            // "the volume group files"
  bool may_be_missing = false;  // the resource may start although this is not found
  bool operator==(const StorageName&) const = default;
};

// One disk or partition. A field is empty if it is unknown.
struct StoragePart {
  std::string disk{};     // from shared_identity(); a clone has another
  std::string content{};  // the UUID of its file system, or of its place in a layer; a clone has the same
  auto operator<=>(const StoragePart&) const = default;
};

struct StorageIdentity {
  std::string layer{};           // the UUID of a volume group, ZFS pool or array. Empty for a disk, which has one part.
  std::uint64_t generation = 0;  // of a layer's newest metadata; a disk that has dropped out keeps a lower one
  std::vector<StoragePart> parts{};
  bool mounted = false;  // it was read from the mounted disk, and not through the name; never stored
  bool operator==(const StorageIdentity&) const = default;
};
// Has no entry for a name that leads nowhere.
using StorageMap = std::map<StorageKey, StorageIdentity>;

// The limits of the stored format.
inline constexpr std::size_t kMaxIdentityBytes = 63;
inline constexpr std::size_t kMaxDiskIdentityBytes = 127;
inline constexpr std::size_t kMaxStorageParts = 1024;  // of one layer

struct StorageRecord {
  std::uint64_t revision = 0;  // the higher one replaces the lower; 0: there is no record
  bool untried = false;        // this node has added storage that the partner may not know of; never sent
  bool lost = false;           // the stored one was unreadable, so nothing is known; never sent
  StorageMap storage{};
  bool operator==(const StorageRecord&) const = default;
};
using StorageRecordSet = std::map<PoolName, StorageRecord>;

// What the status page shows of a pool's record. The record itself is too large for it.
struct StorageSummary {
  std::uint64_t revision = 0;
  std::uint32_t digest = 0;    // of the whole record
  std::uint32_t identity = 0;  // of the record without the layers' members and generations, which change in service
  std::uint64_t filter = 0;    // a Bloom filter of the disks and layers

  [[nodiscard]] bool newer_than(const StorageSummary& other) const {
    return revision != other.revision ? revision > other.revision : digest > other.digest;
  }
  bool operator==(const StorageSummary&) const = default;
};
StorageSummary summary_of(const StorageRecord& record);
// The bits that it sets in StorageSummary::filter. Zero if nothing identifies it.
std::uint64_t filter_bits(const StorageIdentity& identity);
StorageKey storage_key(std::string_view name);

}  // namespace hapair::agent
