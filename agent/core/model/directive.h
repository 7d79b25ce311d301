// An operator's standing instruction for a pool or a node. Both nodes store and publish it, and the greater one wins.
// Its upper 28 bits are a timestamp that rises with each change, even if the wall clock does not. If the nodes changed
// different settings without contact, the node with the lesser directive merges its changes into a new one.
#pragma once

#include <algorithm>
#include <chrono>
#include <compare>
#include <cstdint>

#include "agent/core/model/inhibition.h"

namespace hapair::agent {

// A set of a pool's settings: 1 for the pin, 2 for maintenance and 4 for stopped. Wire and disk format.
using Settings = std::uint8_t;
inline constexpr Settings kAllSettings = 7;

struct Directive {
  // For a pool. A pin names the node whose name sorts first (lower) or second.
  static constexpr std::uint32_t kPinLower = 1;
  static constexpr std::uint32_t kPinUpper = 2;
  static constexpr std::uint32_t kPins = kPinLower | kPinUpper;
  static constexpr std::uint32_t kMaintenance = 4;
  static constexpr std::uint32_t kStopped = 8;
  // For a node.
  static constexpr std::uint32_t kStandby = 1;

  std::uint32_t bits = 0;  // wire and disk format

  [[nodiscard]] std::uint32_t flags() const { return bits & 15U; }
  [[nodiscard]] bool has(std::uint32_t flag) const { return (bits & flag) != 0; }

  static Settings settings_in(std::uint32_t mask) { return static_cast<Settings>(mask >> 1U); }
  static std::uint32_t mask_of(Settings settings) { return std::uint32_t{settings} << 1U | (settings & 1U); }

  // Returns a newer directive in which the flags in `mask` are set to `value`.
  [[nodiscard]] Directive changed(std::uint32_t mask, std::uint32_t value, WallTime wall) const {
    constexpr std::int64_t kLastStamp = (1 << 28) - 1;
    constexpr std::chrono::seconds kYear2020(1'577'836'800);
    // Cap the timestamp, so that a clock set far ahead leaves room for later changes.
    const std::int64_t by_clock = std::min<std::int64_t>((wall - kYear2020) / std::chrono::seconds(16), kLastStamp / 2);
    const std::int64_t stamp = std::min(std::max<std::int64_t>(by_clock, (bits >> 4U) + 1), kLastStamp);
    return {static_cast<std::uint32_t>(stamp) << 4U | (flags() & ~mask) | (value & mask)};
  }

  auto operator<=>(const Directive&) const = default;
};

struct StandbyDirectives {
  Directive own;
  Directive partner;
  bool operator==(const StandbyDirectives&) const = default;
};

}  // namespace hapair::agent
