#include "agent/core/model/storage_match.h"

#include <algorithm>
#include <functional>

namespace hapair::agent {
namespace {

using Cause = StorageRefusal::Cause;

bool known_equal(const std::string& one, const std::string& other) { return !one.empty() && one == other; }
bool known_unequal(const std::string& one, const std::string& other) {
  return !one.empty() && !other.empty() && one != other;
}

// An identity is "KIND=VALUE". Two nodes that attach one disk differently may know it by different kinds.
bool on_other_disks(const StoragePart& one, const StoragePart& other) {
  return known_unequal(one.disk, other.disk) && other.disk.starts_with(one.disk.substr(0, one.disk.find('=') + 1));
}

bool is_clone_of(const StoragePart& one, const StoragePart& other) {
  return known_equal(one.content, other.content) && on_other_disks(one, other);
}

bool is_same_part(const StoragePart& one, const StoragePart& other) {
  return !on_other_disks(one, other) && !known_unequal(one.content, other.content) &&
         (known_equal(one.disk, other.disk) || known_equal(one.content, other.content));
}

std::string text_of_part(const StoragePart& part) {
  if (part.content.empty()) return part.disk.empty() ? "a disk without an ID" : part.disk;
  return part.disk.empty() ? "UUID " + part.content : part.disk + " with UUID " + part.content;
}

std::string text_of_identity(const StorageIdentity& identity) {
  return identity.layer.empty() ? text_of_part(identity.parts.front()) : "UUID " + identity.layer;
}

std::optional<StorageRefusal> find_clone(const StorageName& name, const StorageIdentity& originals,
                                         const StorageIdentity& seen) {
  for (const StoragePart& part : seen.parts) {
    const auto original = std::ranges::find_if(originals.parts, std::bind_front(is_clone_of, part));
    if (original != originals.parts.end()) return StorageRefusal{Cause::clone, name.title, original->disk, part.disk};
  }
  return std::nullopt;
}

// A layer whose UUID was changed is still the same if it has one of its disks.
bool is_recorded_storage(const StorageIdentity& recorded, const StorageIdentity& seen) {
  return known_equal(recorded.layer, seen.layer) ||
         std::ranges::find_first_of(seen.parts, recorded.parts, is_same_part) != seen.parts.end();
}

}  // namespace

const StorageIdentity* identity_in(const StorageMap& storage, StorageKey key) {
  const auto found = storage.find(key);
  return found == storage.end() ? nullptr : &found->second;
}

std::optional<StorageRefusal> compare_storage(const StorageName& name, const StorageIdentity* recorded,
                                              const StorageIdentity* seen) {
  if (recorded == nullptr) return seen == nullptr ? std::nullopt : find_clone(name, *seen, *seen);
  StorageRefusal missing{Cause::missing, name.title, text_of_identity(*recorded)};
  if (seen == nullptr) return name.may_be_missing ? std::nullopt : std::optional(missing);
  if (auto clone = find_clone(name, *recorded, *seen)) return clone;
  if (!is_recorded_storage(*recorded, *seen)) {
    // Without an ID on either side, a disk that cannot be read looks like a blank one.
    if (filter_bits(*seen) == 0 && recorded->parts.front().disk.empty()) return missing;
    return StorageRefusal{Cause::other, name.title, text_of_identity(*recorded), text_of_identity(*seen)};
  }
  if (seen->generation >= recorded->generation) return find_clone(name, *seen, *seen);
  return StorageRefusal{Cause::stale, name.title, std::to_string(recorded->generation),
                        std::to_string(seen->generation)};
}

bool is_same_storage(const StorageIdentity& one, const StorageIdentity& other) {
  if (!one.layer.empty() || !other.layer.empty()) return one.layer == other.layer;
  const StoragePart& first = one.parts.front();
  const StoragePart& second = other.parts.front();
  return is_same_part(first, second) || first.disk.starts_with(second.disk + "-part") ||
         second.disk.starts_with(first.disk + "-part");
}

StorageIdentity updated_identity(const StorageIdentity& recorded, const StorageIdentity& seen) {
  if (recorded.layer.empty()) {
    const StoragePart& before = recorded.parts.front();
    const StoragePart& now = seen.parts.front();
    // A mounted file system may get a new UUID, or be moved to another disk, but not both at once.
    const bool follows =
        seen.mounted && (known_equal(before.disk, now.disk) || known_equal(before.content, now.content));
    if (!follows && !is_same_part(before, now)) return recorded;
    const bool keeps_disk = !before.disk.empty() && !on_other_disks(before, now);
    return {.parts = {{keeps_disk ? before.disk : now.disk, now.content.empty() ? before.content : now.content}}};
  }
  if (seen.layer.empty() || !is_recorded_storage(recorded, seen)) return recorded;
  // A member that is gone stays in the record, so that its clone is still known. The oldest ones make room.
  StorageIdentity updated{seen.layer, std::max(recorded.generation, seen.generation), recorded.parts};
  for (const StoragePart& part : seen.parts) {
    // The kernel shows which disks a mounted file system has. Btrfs gives a new one the UUID of the one it replaces.
    if (seen.mounted) std::erase_if(updated.parts, std::bind_front(is_clone_of, part));
    const bool ambiguous = std::ranges::any_of(seen.parts, std::bind_front(is_clone_of, part));
    if (!ambiguous && std::ranges::count(updated.parts, part.content, &StoragePart::content) == 0)
      updated.parts.push_back(part);
  }
  if (updated.parts.size() > kMaxStorageParts)
    updated.parts.erase(updated.parts.begin(), updated.parts.end() - kMaxStorageParts);
  return updated;
}

}  // namespace hapair::agent
