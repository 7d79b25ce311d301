// A client's ports. Each has memory that the partner's client of the same name can access, and one-sided operations on
// the partner's memory. The CCM chooses the rail. If that rail fails, the port moves to another and the client is
// notified.
//
// Ordering and ownership
//   - The operations of one port run and complete in posting order, each exactly once.
//   - An operation that ends as `failed` may or may not have reached the partner's memory. It is not retried; the
//     caller may post it again.
//   - Local bytes must lie in the port's memory() or staging(). They belong to the operation until it completes. A
//     message is copied.
//   - An operation is bound to the port state that was last dispatched. It never runs after the port has moved or the
//     partner's client has changed.
//   - A message that ends as `done` is delivered once, unless the partner's client or its ccmd ends first.
//   - No operation reaches a client before its partner_ready() has returned.
//
// Port data is neither encrypted nor authenticated, and a connection's token is sent in the clear (docs/security.md).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/client/client_error.h"
#include "ccm/wire/names.h"
#include "ccm/wire/port_channel.h"
#include "ccm/wire/session_block.h"

namespace hapair::ccm {

class DirectPath;
class PortFabric;
using OpenFabric = std::unique_ptr<PortFabric> (*)(const RailRoute& route);

struct PortsRequest {
  std::uint32_t ports = 1;          // 1 to kMaxClientPorts
  std::uint64_t memory_bytes = 0;   // per port, accessible to the partner; rounded up to whole pages
  std::uint64_t staging_bytes = 0;  // per port, for local operations only; also rounded up
  bool partner_reads = false;
  bool partner_writes = true;
  // For each port, a file that keeps its memory; empty for none.
  std::array<std::string, kMaxClientPorts> files{};
  // open_direct_fabric (direct_fabrics.h) makes this process post on its own connections. Operations then advance, and
  // ports connect, only in its calls.
  OpenFabric direct = nullptr;
  // Without this, a client that has never dispatched admits its partner after five seconds.
  bool awaits_dispatch = false;
  // Forked children do not inherit the registration, and must not use the client.
  bool ends_with_process = false;
};

// What a port's memory held when it was opened.
enum class PortContents : std::uint8_t {
  fresh,  // zeros
  kept,   // everything that the previous registration and its partner wrote
  saved,  // what the last save() wrote to the disk; later writes were lost in a reboot
};

// The partner's side of a port, as of the last dispatch.
struct PartnerPort {
  bool ready = false;
  std::uint64_t memory_bytes = 0;
  bool reads = false;  // the rights that it grants this client
  bool writes = false;
  std::uint32_t rail = 0;
};

struct PortDone {
  std::uint64_t id = 0;
  PortResult result = PortResult::done;
  FabricError error = FabricError::none;  // set if the result is `failed`
};

enum class PostError : std::uint8_t {
  queue_full,  // kSubmissionSlots operations have not completed, or all send slots are in use: dispatch first
  not_ready,   // no partner is ready
  outside,     // the bytes lie neither in memory() nor in staging(), or not within the partner's memory
  no_right,    // the partner does not allow it
  too_long,    // a message of more than kMaxMessageBytes
};
std::string_view text_of(PostError error);

class Port {
 public:
  [[nodiscard]] std::span<std::byte> memory() const;
  [[nodiscard]] std::span<std::byte> staging() const;
  [[nodiscard]] const PartnerPort& partner() const;
  [[nodiscard]] PortContents contents() const;
  // Writes the memory to its file, if that is on a disk. It blocks.
  [[nodiscard]] std::expected<void, std::string> save() const;

  // `id` is the caller's, and comes back with the completion.
  std::expected<void, PostError> write(std::uint64_t id, std::span<const std::byte> local, std::uint64_t remote);
  std::expected<void, PostError> read(std::uint64_t id, std::span<std::byte> local, std::uint64_t remote);
  std::expected<void, PostError> send(std::uint64_t id, std::span<const std::byte> message);
  [[nodiscard]] std::size_t outstanding() const;

 private:
  friend class Client;
  friend class Ports;
  struct State;
  explicit Port(std::unique_ptr<State> state);

 public:
  Port(Port&&) noexcept;
  Port& operator=(Port&&) noexcept;
  ~Port();

 private:
  std::unique_ptr<State> state_;
};

// Callbacks. Only dispatch() calls them.
class PortHandler {
 public:
  // The port is connected in both directions to a new client, which knows nothing of earlier traffic.
  virtual void partner_ready(std::size_t port) = 0;
  // The port has reconnected to the same client, possibly over another rail. Outstanding operations have failed.
  virtual void port_moved(std::size_t port) = 0;
  // The port is down. With `left`, the partner's client has ended. Otherwise no rail carries the port, or the partner
  // is silent, or this node's ccmd has ended. Messages that arrived before may still follow.
  virtual void partner_gone(std::size_t port, bool left) = 0;
  virtual void completed(std::size_t port, const PortDone& done) = 0;
  // `message` is valid until the callback returns.
  virtual void received(std::size_t port, std::span<const std::byte> message) = 0;

 protected:
  ~PortHandler() = default;
};

class Ports {
 public:
  Ports(Ports&&) noexcept;
  Ports& operator=(Ports&&) noexcept;
  ~Ports();

  [[nodiscard]] std::size_t size() const { return ports_.size(); }
  Port& operator[](std::size_t i) { return ports_.at(i); }
  // False if a direct path was not requested, or if ccmd or one of its rails does not support it.
  [[nodiscard]] bool direct() const { return direct_ != nullptr; }
  // Readable when events are pending for dispatch(), and once when ccmd ends.
  [[nodiscard]] int event_fd() const { return epoll_.get(); }
  // Makes event_fd() readable while `fd` is, too.
  [[nodiscard]] bool also_wake_for(int fd) const;
  // Delivers pending events in order, so messages follow their partner_ready. Returns their number. It first waits at
  // most `patience` for event_fd(), and for ever if that is negative. Callbacks may post operations.
  std::size_t dispatch(PortHandler& handler, Duration patience = {});
  // A dispatch() for busy loops, which makes no system call on verbs. It makes no connection and notices no timeout,
  // so call dispatch() regularly too.
  std::size_t poll(PortHandler& handler);
  // Starts the posted operations. Call it once after each batch.
  void flush();
  // Call it after Client::leave(). It saves the files on disks, and frees their working copies. No port remains.
  void close();

 private:
  friend class Client;
  Ports();
  // `socket` is the client's.
  std::expected<void, std::string> start(int socket, OpenFabric open);
  std::size_t deliver(PortHandler& handler);

  std::vector<Port> ports_;
  Fd kick_;
  Fd wake_;
  Fd epoll_;
  int socket_ = -1;
  std::unique_ptr<DirectPath> direct_;  // destroyed before the memory that it uses
};

}  // namespace hapair::ccm
