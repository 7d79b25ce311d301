// Shared memory (memfd_create(2)) that is sealed against shrinking, because an access beyond its end raises SIGBUS.
#pragma once

#include <cstddef>
#include <expected>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/wire/names.h"

namespace hapair::ccm {

// Creates zeroed memory of a fixed size.
std::expected<Fd, std::string> make_sealed_memory(const char* name, std::size_t bytes);

// Seals the caller's memory against shrinking, and returns a descriptor for the partner, read-only unless `writable`.
std::expected<Fd, std::string> share_memory(int memory, std::size_t bytes, bool writable);

// Maps another process's memfd. Fails with `refused` if it is unsealed, smaller than `bytes`, or lacks the access.
std::expected<Mapping, FabricError> map_foreign_memory(const Fd& memory, std::size_t bytes, bool writable);

}  // namespace hapair::ccm
