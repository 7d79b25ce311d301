// Reads what a pool's names lead to. A disk can block a read forever, so hapaird does this in a child process.
#pragma once

#include <optional>
#include <string>

#include "agent/storage/block_device.h"
#include "agent/storage/storage_source.h"

namespace hapair::agent {

// `content` is the UUID that was read from the device.
StoragePart part_on(const BlockDevice& device, std::string content);
// Empty if the name leads nowhere, or to several things. `served`: a mounted file system is read from its own disk.
std::optional<StorageIdentity> identify_storage(const StorageSource& source, bool served);

}  // namespace hapair::agent
