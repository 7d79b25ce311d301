// The limit of how much an overloaded node lengthens its timeouts.
#pragma once

namespace hapair::heartbeat {

inline constexpr int kMaxTimeoutFactor = 4;

}  // namespace hapair::heartbeat
