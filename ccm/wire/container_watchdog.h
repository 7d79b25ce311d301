// The messages between ccmd and hapair-node-init about a container's watchdog, one per SOCK_SEQPACKET packet. One
// connection holds the watchdog, and others are refused meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "ccm/base/time.h"

namespace hapair::ccm {

inline constexpr std::uint32_t kContainerWatchdogMagic = 0x31445743;  // "CWD1"; it changes with the layout

enum class ContainerWatchdogMessage : std::uint32_t {
  hold = 1,     // start with `timeout_ms`, fed at `at_ns`; answered by held or refused
  feed = 2,     // fed at `at_ns`; answered by fed
  stop = 3,     // stop the timer (as a magic close does); a plain close leaves it running
  held = 4,     // the watchdog runs with `timeout_ms`; `cannot_stop` is set if it cannot be stopped
  refused = 5,  // `error` gives the reason; the connection is then closed
  fed = 6,      // acknowledges the feed with this `at_ns`
};

struct ContainerWatchdogPacket {
  std::uint32_t magic;
  std::uint32_t message;
  std::int64_t at_ns;  // CLOCK_BOOTTIME when the holder decided to feed, so that a delay cannot extend the timeout
  std::uint32_t timeout_ms;
  std::uint32_t cannot_stop;
  std::int32_t error;  // errno
  std::uint32_t zero;
};
static_assert(sizeof(ContainerWatchdogPacket) == 32);
static_assert(offsetof(ContainerWatchdogPacket, at_ns) == 8);
static_assert(offsetof(ContainerWatchdogPacket, error) == 24);

// The range that the configuration allows (ccm/config).
inline constexpr std::uint32_t kShortestContainerTimeoutMs = 1'000;
inline constexpr std::uint32_t kLongestContainerTimeoutMs = 600'000;

// Empty if the bytes are not a packet of this layout.
std::optional<ContainerWatchdogPacket> container_watchdog_packet(std::span<const std::byte> bytes);
ContainerWatchdogPacket container_watchdog_packet(ContainerWatchdogMessage message, Instant at = {});

}  // namespace hapair::ccm
