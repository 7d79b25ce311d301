// The ports of one rail. A port is some memory and a reliable queue pair in each direction; each node posts on the
// connection that it opened. Like Fabric, it is one-sided, never blocks, has no thread, and leaves deadlines to the
// caller.
//
// Ordering and ownership
//   - Memory given to add() stays valid until remove() returns, and a posted buffer until its completion has been
//     polled.
//   - A port's operations run and complete in the order of posting, each exactly once. drop(), remove() and a lost
//     connection complete outstanding ones as `disconnected`. Those may or may not have reached the partner, and are
//     not repeated.
//   - A write completes when the partner's memory has the bytes, a read when the buffer has them, and a send when the
//     partner has it in a receive buffer.
//   - Messages arrive in order, and fill the receive buffers in the order of posting.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/names.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

using PortId = Number<struct PortIdTag>;  // chosen by the caller, new for each add()

struct PortExposure {
  std::span<std::byte> memory;  // what the partner may touch; may be empty
  bool partner_reads = false;
  bool partner_writes = false;
  // The memfd that `memory` maps from its start. Only fabric shm uses it, and only during add(). A new memfd for each
  // add() keeps an old connection's late writes from reaching the new port (shm_port_fabric.h).
  int memory_fd = -1;
  // The memory that operations and receive buffers will use. A device registers it; other memory costs a copy.
  std::array<std::span<std::byte>, 2> local{};
  // Of this end's inbound and outbound connection. Only iwarp can encrypt, and shm ignores it.
  PortProtection protection = PortProtection::token;
};

struct PortEvent {
  enum class Kind : std::uint8_t {
    connected,      // answer to connect(): `bytes` is the length of the partner's memory
    not_connected,  // answer to connect(): `error` says why
    lost,           // the connection failed with `error`
    done,           // a write, read or send has completed with `error`
    received,       // a message: `operation` is the receive buffer's, `bytes` its length
    partner_in,     // the partner's own connection to this port is up: it may write and read now
    partner_out,    // the partner's connection has ended; receive buffers stay posted
  };
  Kind kind = Kind::lost;
  PortId port;
  OperationId operation;
  FabricError error = FabricError::none;
  std::uint32_t bytes = 0;
};

// Counts rejected input from the network. None of it is fatal.
struct PortFabricCounters {
  std::uint64_t refused_tokens = 0;         // a request for a port that does not exist, or with a wrong token
  std::uint64_t refused_malformed = 0;      // not a valid request of this protocol
  std::uint64_t refused_access = 0;         // an access to forbidden memory
  std::uint64_t refused_unknown_peers = 0;  // not from the partner's address
  std::uint64_t refused_limit = 0;          // too many pending requests, so the oldest was evicted
  std::uint64_t broken_rules = 0;           // another protocol violation, which ended the connection

  [[nodiscard]] std::uint64_t total() const {
    return refused_tokens + refused_malformed + refused_access + refused_unknown_peers + refused_limit + broken_rules;
  }
};

class PortFabric {
 public:
  virtual ~PortFabric() = default;
  PortFabric(const PortFabric&) = delete;
  PortFabric& operator=(const PortFabric&) = delete;

  // Listens on this rail's port service.
  virtual std::expected<void, std::string> open() = 0;

  // Exposes the memory to connections that know `own_token`. A port has at most kMaxReceives receive buffers.
  virtual std::expected<void, std::string> add(PortId port, const PortToken& own_token,
                                               const PortExposure& exposure) = 0;
  virtual void remove(Instant now, PortId port) = 0;

  // Connects to the partner's end of the port, with `partner_token`.
  virtual void connect(Instant now, PortId port, const PortToken& partner_token) = 0;
  virtual void drop(Instant now, PortId port) = 0;

  // These return false, and post nothing, if there is no connection, the queue is full, or the range is out of bounds.
  virtual bool post_write(Instant now, PortId port, OperationId id, std::uint64_t offset,
                          std::span<const std::byte> from) = 0;
  virtual bool post_read(Instant now, PortId port, OperationId id, std::uint64_t offset, std::span<std::byte> into) = 0;
  // At most kMaxMessage bytes. The caller uses credits to ensure that the partner has posted a receive buffer.
  virtual bool post_send(Instant now, PortId port, OperationId id, std::span<const std::byte> message) = 0;
  // Posts a buffer of at least kMaxMessage bytes for one incoming message. Allowed any time after add().
  virtual bool post_receive(PortId port, OperationId id, std::span<std::byte> into) = 0;

  // What is posted to a port between these calls may be sent together, at the second.
  virtual void begin_batch() {}
  virtual void end_batch(PortId /*port*/) {}
  // A message that poll() returns between these calls may be acknowledged only at the second. The caller can then wake
  // its receiver first.
  virtual void hold_acknowledgements() {}
  virtual void send_acknowledgements() {}

  virtual std::size_t poll(Instant now, std::span<PortEvent> into) = 0;
  // A cheaper poll(), which may look only for the completions of outstanding operations.
  virtual std::size_t poll_completions(Instant now, std::span<PortEvent> into) { return poll(now, into); }
  // Readable when poll() has an event; -1 if the fabric must be polled.
  [[nodiscard]] virtual int poll_fd() const = 0;
  [[nodiscard]] virtual const PortFabricCounters& counters() const = 0;
  [[nodiscard]] virtual std::string_view kind() const = 0;
  // Has no fabric if only ccmd can use this rail.
  [[nodiscard]] virtual RailRoute route() const { return {}; }

  static constexpr std::size_t kMaxPorts = 64;  // including removed ones with unpolled events
  static constexpr std::size_t kMaxReceives = 64;
  static constexpr std::size_t kMaxMessage = 4096;
  static constexpr std::size_t kQueueDepth = 64;  // outstanding operations of a port

 protected:
  PortFabric() = default;
};

}  // namespace hapair::ccm
