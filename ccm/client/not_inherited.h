// Keeps a descriptor from forked children, which would otherwise hold its connection or lock after this process has
// ended. A child finds an unused eventfd in its place.
#pragma once

#include <memory>

namespace hapair::ccm {

// It lasts while the result exists. Destroy that before the descriptor is closed.
std::shared_ptr<void> keep_from_children(int fd);

}  // namespace hapair::ccm
