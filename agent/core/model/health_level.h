// The result of `hapair health`. The numbers are its exit codes.
#pragma once

#include <cstdint>
#include <string_view>

namespace hapair::agent {

// Follows a node's name in health, and in the refusal of a move that the command line then repeats.
inline constexpr const char* kStillChecking = "is still checking its disks, programs and fence devices";
inline constexpr const char* kStillReadingSigns = "is still checking the disks for";

// The `problem` of a replication link that has not had time to connect yet.
inline constexpr const char* kCopiesConnecting = "DRBD is still connecting";

enum class HealthLevel : std::uint8_t { ok, warning, critical };

constexpr std::string_view text_of(HealthLevel level) {
  return level == HealthLevel::ok ? "ok" : level == HealthLevel::warning ? "warning" : "critical";
}

}  // namespace hapair::agent
