// Keeps the property `sync` of the datasets and volumes that a server exports. A start does that before it serves, and
// each monitor does it again.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

namespace hapair::files {

// The least that a server needs: `standard` if it flushes before it acknowledges a write, and otherwise `always`.
enum class DatasetSync : std::uint8_t { any, standard, always };
// A monitor gives up silently after a few seconds, because ZFS waits while any other pool is being imported.
enum class SyncCaller : std::uint8_t { start, monitor };

// Covers the ZFS volumes among `devices`, and the datasets that are mounted on `folder` or below it. Runs no program if
// there are none.
std::expected<void, std::string> ensure_dataset_sync(const std::vector<std::string>& devices, const std::string& folder,
                                                     DatasetSync least, SyncCaller caller);

}  // namespace hapair::files
