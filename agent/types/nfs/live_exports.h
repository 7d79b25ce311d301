// The exports of a running NFS server. Call these in its namespaces.
#pragma once

#include <string>
#include "agent/types/files/server_mounts.h"

namespace hapair::files {

// The text that was applied last. Empty for a server that 0.2.0 has started.
std::string applied_exports();
// Replaces all exports in one step. `wanted` is a result of exports_file(). Returns what went wrong.
std::string apply_exports(const ServerPlaces& places, const std::string& wanted);
// How the tables of mountd and of the kernel differ from the applied text.
std::string live_export_difference(const ServerPlaces& places);
// Makes the kernel release the exported folders.
void flush_export_caches();

}  // namespace hapair::files
