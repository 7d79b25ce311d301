// Either end of one iWARP connection on a TCP socket: the MPA negotiation with hapair's private data, and then the
// stream. It never blocks, and allocates only in its constructor.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/fabric/iwarp/mpa.h"
#include "ccm/fabric/iwarp/stream.h"
#include "ccm/fabric/iwarp/tcp.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/names.h"

namespace hapair::ccm::iwarp {

class Connection {
 public:
  enum class Phase : std::uint8_t {
    idle,
    dialling,          // the TCP connection is being made
    awaiting_reply,    // our request was sent
    awaiting_request,  // TCP is connected; waiting for the peer's MPA request
    requested,         // the request is complete: call accept() or reject()
    up,
    ended,  // see error(); stream() has the remaining completions
  };

  explicit Connection(std::size_t max_payload) : stream_(max_payload) {}

  // Connects as the initiator. Returns false if the attempt failed at once.
  bool dial(const Endpoint& local, const Endpoint& remote, const ConnectRequest& request, bool crc,
            Duration user_timeout, Instant now);
  // Takes over an accepted socket, as the responder.
  void take(Fd socket, bool crc, Duration user_timeout, Instant now);
  void accept(const ConnectAnswer& answer, std::span<const Region> regions) { accept(encode(answer), regions); }
  void accept(std::span<const std::byte> private_data, std::span<const Region> regions);
  void reject(std::span<const std::byte> private_data = {});
  // See StreamTerms::seal. Call it after dial() or before accept(); it applies to that connection.
  void seal_with(FrameSeal* seal) { seal_ = seal; }

  // See StreamTerms::borrows. It applies from the next connection on.
  void send_without_copy() { borrows_ = true; }

  // Reads and writes as much as the socket allows. With `holds`, the answer to input that has caused an event may be
  // left for flush().
  void work(bool holds = false);
  // Sends the pending output. Call it after posting to stream().
  void flush();
  // Closes at once, without sending anything.
  void close();

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] int socket() const { return socket_.get(); }
  [[nodiscard]] FabricError error() const { return error_; }
  // The peer does not speak this protocol.
  [[nodiscard]] bool malformed() const { return malformed_; }
  [[nodiscard]] bool other_version() const { return other_version_; }
  [[nodiscard]] Instant since() const { return since_; }
  [[nodiscard]] const ConnectRequest& request() const { return request_; }
  [[nodiscard]] const ConnectAnswer& answer() const { return answer_; }
  // The private data of the peer's answer or rejection.
  [[nodiscard]] std::span<const std::byte> reply() const { return reply_; }
  [[nodiscard]] Stream& stream() { return stream_; }
  // Stream bytes sent and received on this connection.
  [[nodiscard]] std::uint64_t moved() const { return moved_; }
  // When the last bytes arrived, which may be before work(). Derived from the wall clock, so it can be wrong.
  [[nodiscard]] Instant came() const { return came_; }
  // epoll reports input only once this many bytes are waiting, or when the connection ends.
  void wake_from(int bytes);
  // Registers the events that this connection needs with `epoll`, under `number`.
  void watch(const Fd& epoll, std::uint64_t number);

 private:
  void end(FabricError error);
  void close_socket();
  void end_malformed();
  void begin_stream(bool crc, const MpaFrame& peer, std::span<const Region> regions);
  void queue(const MpaFrame& frame);
  bool send_negotiation();
  void read_negotiation();
  void take_reply(const ParsedMpa& parsed);
  void take_request(const ParsedMpa& parsed);
  ssize_t receive(std::span<std::byte> space);
  void read_stream(bool holds);

  Phase phase_ = Phase::idle;
  Fd socket_;
  Stream stream_;
  FrameSeal* seal_ = nullptr;
  bool crc_ = true;
  bool borrows_ = false;
  bool blocked_ = false;  // the socket's send buffer is full
  bool malformed_ = false;
  bool other_version_ = false;
  FabricError error_ = FabricError::none;
  Instant since_;
  std::uint64_t moved_ = 0;
  Instant came_;
  int wakes_from_ = 1;
  int epoll_ = -1;
  std::uint32_t watched_ = 0;  // the events registered with epoll
  std::uint64_t number_ = 0;   // the socket's identifier in epoll events
  ConnectRequest request_;
  ConnectAnswer answer_;
  std::span<const std::byte> reply_;  // within in_
  MpaFrame peer_;                     // the other end's frame, without its private data
  std::array<std::byte, kMaxMpaBytes> in_{};
  std::size_t in_bytes_ = 0;
  std::array<std::byte, kMaxMpaBytes> out_{};
  std::size_t out_bytes_ = 0;
  std::size_t out_sent_ = 0;
};

}  // namespace hapair::ccm::iwarp
