// Whether a mailbox disk is shared, by the counts of the heartbeats on it.
#pragma once

#include <cstdint>

namespace hapair::agent {

// One heartbeat may be an old one, on a copy of the disk.
constexpr bool has_shown_partner(std::uint64_t heard) { return heard > 1; }

constexpr bool has_never_shown_partner(std::uint64_t sent, std::uint64_t pace_us, std::uint64_t heard) {
  constexpr std::uint64_t kPatienceUs = 5'000'000;
  return !has_shown_partner(heard) && sent * pace_us >= kPatienceUs;
}

}  // namespace hapair::agent
