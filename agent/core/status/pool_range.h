// The pools that advice is about: all of them, or one.
#pragma once

#include <ranges>

#include "agent/core/model/model.h"

namespace hapair::agent {

using PoolRange = std::ranges::iota_view<PoolIndex, PoolIndex>;

}  // namespace hapair::agent
