// The session's part of a status page, which describes the node and its clients' ports. Every rail shows the whole
// state, so no update can be lost. The block is valid only on a page with the session's MAC.
//
//   offset in the page
//   1840  protocol_min, protocol_max, rails, port_count, encrypts, waives, capabilities, software   64 bytes
//   1904  16 ports of 24 bytes: client, size, rail, exposure and connection
//
// The clients are in the page's client slots. A port pairs with the partner's port of the same client name and index.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace hapair::ccm {

inline constexpr std::uint16_t kSessionProtocolMin = 1;
inline constexpr std::uint16_t kSessionProtocolMax = 1;
inline constexpr std::size_t kMaxPorts = 16;  // per node
inline constexpr std::size_t kMaxClientPorts = 4;

inline constexpr std::uint64_t kCapabilityPortChallenge = 4;  // since 0.6.0, as are `encrypts` and `waives`

// What the partner may do with a port's memory.
inline constexpr std::uint8_t kPartnerReads = 1;
inline constexpr std::uint8_t kPartnerWrites = 2;

struct SessionPortLayout {
  std::uint8_t slot;       // the slot of the port's client on this page
  std::uint8_t index;      // the port's index among that client's ports
  std::uint8_t rail;       // the rail over which the port is exposed
  std::uint8_t rights;     // kPartnerReads, kPartnerWrites
  std::uint32_t exposure;  // changes each time the memory is exposed to the partner; 0: not exposed
  std::uint32_t reaches;   // the partner's exposure that this node is connected to; 0: none
  std::uint8_t avoids;     // bit i: this node could not reach the partner's port over rail i, and wants another
  std::array<std::uint8_t, 3> zero;
  std::uint64_t memory_bytes;
  bool operator==(const SessionPortLayout&) const = default;
};
static_assert(sizeof(SessionPortLayout) == 24);
static_assert(offsetof(SessionPortLayout, exposure) == 4);
static_assert(offsetof(SessionPortLayout, reaches) == 8);
static_assert(offsetof(SessionPortLayout, avoids) == 12);
static_assert(offsetof(SessionPortLayout, memory_bytes) == 16);

struct SessionBlockLayout {
  std::uint16_t protocol_min;  // 0: this ccmd does not support ports
  std::uint16_t protocol_max;
  std::uint8_t rails;  // bit i: rail i is connected, as this node sees it
  std::uint8_t port_count;
  std::uint8_t encrypts;          // bit i: this node can encrypt ports on rail i
  std::uint8_t waives;            // bit i: it is configured not to; that counts only if both nodes are
  std::uint64_t capabilities;     // kCapability... (here and in poison.h); unknown bits are ignored
  std::array<char, 24> software;  // the version, for display
  std::uint64_t serial;           // rises with every change, to order pages read over different rails
  std::array<std::uint8_t, 16> zero_b;
  std::array<SessionPortLayout, kMaxPorts> ports;
  bool operator==(const SessionBlockLayout&) const = default;
};
static_assert(sizeof(SessionBlockLayout) == 64 + kMaxPorts * sizeof(SessionPortLayout));
static_assert(offsetof(SessionBlockLayout, encrypts) == 6);
static_assert(offsetof(SessionBlockLayout, capabilities) == 8);
static_assert(offsetof(SessionBlockLayout, software) == 16);
static_assert(offsetof(SessionBlockLayout, serial) == 40);
static_assert(offsetof(SessionBlockLayout, ports) == 64);

// The state of the protocol negotiation.
enum class SessionState : std::uint8_t {
  none = 0,         // the partner has not been heard
  established = 1,  // the nodes have a protocol version in common
  refused = 2,      // no version in common
};
std::string_view text_of(SessionState state);

// True if every field has a value that this version defines. The caller checks authenticity.
bool session_block_is_sound(const SessionBlockLayout& block);

}  // namespace hapair::ccm
