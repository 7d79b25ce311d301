// How old a heartbeat from a network or a mailbox disk can be when it is accepted.
#pragma once

#include <chrono>

#include "ccm/base/time.h"

namespace hapair::ccm {

inline constexpr Duration kOldestBeat = std::chrono::seconds(1);

}  // namespace hapair::ccm
