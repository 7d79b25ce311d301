// Where to look for the storage that a resource starts from.
#pragma once

#include <string>

#include "agent/core/model/storage_identity.h"
#include "agent/storage/usage.h"

namespace hapair::agent {

struct StorageSource {
  Usage usage;                // a device, a layer, or the mount point of a mount unit
  std::string mount_point{};  // where its file system is mounted; empty for a disk whose content is not the pool's
  std::string detail{};       // a mount unit's name, or the layer's settings

  // A reserved disk keeps its record when a resource begins to use it.
  [[nodiscard]] StorageKey key() const {
    return storage_key(
        (usage.kind == Usage::Kind::reserved_disk ? Usage{Usage::Kind::device, usage.name} : usage).text());
  }
};

}  // namespace hapair::agent
