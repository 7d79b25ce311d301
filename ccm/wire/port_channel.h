// The memory that a client and ccmd share for one port: a submission ring, a completion ring and message slots. ccmd
// trusts none of it. It copies an entry before checking it, and keeps its own counters.
//
//   control memory  PortChannel, then the client's staging bytes from kStagingOffset
//   port memory     a separate memfd or file in memory, so that the partner can reach nothing else
//
// Local addresses count from the start of the port memory, and continue into the staging bytes.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "ccm/wire/connect_data.h"

namespace hapair::ccm {

inline constexpr std::size_t kSubmissionSlots = 64;
inline constexpr std::size_t kCompletionSlots = 128;
inline constexpr std::size_t kMessageSlots = 32;  // in each direction
inline constexpr std::size_t kMessageBytes = 4096;

// Precedes every message between two ccmd processes. It holds the credits granted to the peer and the number of
// messages sent. Both are running totals for one exposure, so the next header makes up for a lost one.
struct MessageHeader {
  std::uint32_t kind;      // MessageKind
  std::uint32_t exposure;  // the sender's exposure, which `granted` applies to
  std::uint64_t granted;
  std::uint64_t sent;  // data messages into the receiver's exposure, this one included
};
static_assert(sizeof(MessageHeader) == 24);
enum class MessageKind : std::uint32_t { data = 1, grant = 2 };
inline constexpr std::size_t kMaxMessageBytes = kMessageBytes - sizeof(MessageHeader);  // for a client

enum class PortOperation : std::uint32_t {
  write = 1,  // local bytes to the partner's memory
  read = 2,   // the partner's memory to local bytes
  send = 3,   // the message in send slot `slot`
};

struct PortSubmission {
  std::uint64_t id;
  std::uint32_t operation;  // PortOperation
  std::uint32_t slot;
  std::uint64_t local;
  std::uint64_t remote;
  std::uint64_t bytes;
  // The serial of the port state that the client last saw. It keeps the operation from reaching a restarted partner.
  std::uint32_t standing;
  std::uint32_t zero;
};
static_assert(sizeof(PortSubmission) == 48);

// The result of an operation.
enum class PortResult : std::uint32_t {
  done = 0,
  failed = 1,     // see `error`. It may have reached the partner's memory, and is not retried
  not_ready = 2,  // the port is not ready, or its state has changed: nothing was sent
  outside = 3,    // the range is outside the local or the partner's memory: nothing was sent
  no_right = 4,   // the partner does not allow this access: nothing was sent
};
std::string_view text_of(PortResult result);

enum class PortCompletionKind : std::uint32_t { operation = 1, message = 2, standing = 3 };

// The state of a client's port.
enum class PortStandingState : std::uint32_t {
  waiting = 0,     // the partner has no client of that name, or that client has not requested this port
  connecting = 1,  // the partner has requested the port, but no rail carries it at present
  ready = 2,       // both sides reach each other's memory
};
std::string_view text_of(PortStandingState state);

// An event for the client: an operation's result, a message, or a new port state ("standing"). Events are in order, so
// a partner's messages follow the state that announces it as ready.
struct PortCompletion {
  std::uint64_t id;        // the operation's ID; for a state, the registration ID of the partner's client
  std::uint64_t bytes;     // the message's size; for a state, the size of the partner's memory
  std::uint32_t kind;      // PortCompletionKind
  std::uint32_t result;    // PortResult; for a state, PortStandingState
  std::uint32_t error;     // FabricError of a failed operation
  std::uint32_t slot;      // a message's receive slot
  std::uint32_t standing;  // a state's serial, from 1
  std::uint32_t rail;      // for a state
  std::uint32_t rights;    // for a state: what the partner allows
  std::uint32_t order;     // for a state of a direct port: the ConnectionOrder that it describes
};
static_assert(sizeof(PortCompletion) == 48);

struct MessageGrant {
  std::uint32_t exposure = 0;  // 0: none
  std::uint32_t zero = 0;
  std::uint64_t total = 0;
  bool operator==(const MessageGrant&) const = default;
};
struct MessageCredits {
  MessageGrant offered;  // to the partner
  MessageGrant allowed;  // by the partner
  bool operator==(const MessageCredits&) const = default;
};

// What another process needs to connect over a rail.
struct RailRoute {
  enum class Fabric : std::uint8_t { none = 0, iwarp = 1, verbs = 2 };
  std::array<char, 64> address{};
  std::array<char, 64> partner_address{};
  std::int64_t retry_timeout_ns = 0;
  std::int64_t stall_timeout_ns = 0;
  std::uint16_t service_port = 0;
  Fabric fabric = Fabric::none;
  std::uint8_t crc = 0;
  std::uint8_t ack_timeout_exponent = 0;
  std::uint8_t retry_count = 0;
  std::uint8_t traffic_class = 0;
  std::uint8_t zero = 0;
};
static_assert(sizeof(RailRoute) == 152);

// The connection that the client of a direct port is to have. It replaces the previous one.
struct ConnectionOrder {
  std::uint32_t serial = 0;
  std::uint32_t exposure = 0;  // the partner's; 0: no connection
  std::uint32_t rail = 0;
  PortProtection protection = PortProtection::token;  // a ccmd before 0.6.0 leaves it zero
  std::array<std::uint8_t, 3> zero{};
  PortToken token{};
  RailRoute route;
};
static_assert(offsetof(ConnectionOrder, token) == 16);

// The operations that one end has posted.
struct SenderTraffic {
  std::uint64_t operations = 0;  // completed
  std::uint64_t failed = 0;
  std::uint64_t refused = 0;  // out of range, forbidden, or not ready
  std::uint64_t bytes = 0;    // in completed operations
};

// On a direct port, the client takes its own submissions and posts them on its own connection. Each sequence is the
// lock of the field after it.
struct DirectChannel {
  std::uint32_t active;  // by ccmd, as are the next fields
  std::uint32_t order_serial;
  std::uint32_t order_sequence;
  ConnectionOrder order;
  std::uint32_t credits_sequence;
  MessageCredits credits;
  alignas(64) std::uint32_t connected;  // by the client, as is the rest: the last order whose connection came up
  std::uint32_t disconnected;           // the last order whose connection failed or ended
  std::uint32_t traffic_sequence;
  SenderTraffic traffic;
};

using MessageSlot = std::array<std::byte, kMessageBytes>;

// The counters only increase, and wrap around. Each has one writer, named below, and its own cache line.
struct PortChannel {
  std::uint64_t magic;
  std::uint64_t memory_bytes;
  std::uint64_t staging_bytes;
  alignas(64) std::uint32_t submitted;  // by the client
  alignas(64) std::uint32_t taken;      // by ccmd
  alignas(64) std::uint32_t completed;  // by ccmd
  alignas(64) std::uint32_t consumed;   // by the client
  alignas(64) std::uint32_t released;   // by the client: receive slots that are free again, in order
  alignas(64) std::array<PortSubmission, kSubmissionSlots> submissions;
  std::array<PortCompletion, kCompletionSlots> completions;
  // A ccmd before 0.5.0 leaves the next two zero.
  alignas(64) std::uint32_t releases_taken;  // by ccmd
  alignas(64) DirectChannel direct;
  alignas(4096) std::array<MessageSlot, kMessageSlots> received;
  std::array<MessageSlot, kMessageSlots> sent;
};
inline constexpr std::uint64_t kPortChannelMagic = 0x314e414843504148;  // "HAPCHAN1"
inline constexpr std::size_t kStagingOffset = sizeof(PortChannel);
static_assert(kStagingOffset == 67 * kMessageBytes);

inline std::uint32_t load_shared(std::uint32_t& word) { return std::atomic_ref(word).load(std::memory_order_acquire); }
inline void store_shared(std::uint32_t& word, std::uint32_t value) {
  std::atomic_ref(word).store(value, std::memory_order_release);
}

}  // namespace hapair::ccm
