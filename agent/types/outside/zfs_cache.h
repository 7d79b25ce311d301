// Edits ZFS's cache file, which has no command of its own for a pool that is not imported. Pure.
#pragma once

#include <string>

namespace hapair::cli::outside {

// Returns `cache` itself if it does not list the pool or cannot be parsed, and an empty text if no pool is left.
std::string without_cached_pool(const std::string& cache, const std::string& pool);

}  // namespace hapair::cli::outside
