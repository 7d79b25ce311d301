// The memory that a client and ccmd share for one port: a submission ring, a completion ring and message slots. ccmd
// trusts none of it. It copies an entry before checking it, and keeps its own counters.
//
//   control memory  PortChannel, then the client's staging bytes from kStagingOffset
//   port memory     a separate memfd, so that the partner can reach nothing else
//
// Local addresses count from the start of the port memory, and continue into the staging bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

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
  std::uint32_t zero;
};
static_assert(sizeof(PortCompletion) == 48);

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
  alignas(4096) std::array<MessageSlot, kMessageSlots> received;
  std::array<MessageSlot, kMessageSlots> sent;
};
inline constexpr std::uint64_t kPortChannelMagic = 0x314e414843504148;  // "HAPCHAN1"
inline constexpr std::size_t kStagingOffset = sizeof(PortChannel);
static_assert(kStagingOffset % 4096 == 0);

}  // namespace hapair::ccm
