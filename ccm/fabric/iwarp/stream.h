// One iWARP connection after its negotiation: RDMAP over DDP over MPA (RFC 5040, 5041, 5044). Pure: it consumes and
// produces TCP bytes and completions, and allocates only in its constructor.
//
// Ordering and ownership
//   - Operations run and complete in the order of posting. A posted buffer belongs to the stream until its completion
//     has been taken.
//   - A read follows each write or send. A TCP acknowledgement does not prove placement, but a read response does (RFC
//     5040, section 5.5).
//   - Nothing is placed, not even zero bytes, before its CRC or tag, STag, bounds and access rights are checked.
//   - Bad input can at worst cause a Terminate and end this connection.
#pragma once

#include <sys/uio.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "ccm/base/fixed_ring.h"
#include "ccm/base/ids.h"
#include "ccm/fabric/iwarp/ddp.h"

namespace hapair::ccm::iwarp {

class FrameSeal;

// Memory that the other end may touch.
struct Region {
  std::uint32_t stag = 0;
  std::uint64_t base = 0;  // the tagged offset of its first byte
  std::span<std::byte> memory;
  bool remote_read = false;
  bool remote_write = false;
};

// The negotiated parameters, and the memory that the peer may access.
struct StreamTerms {
  bool crc = true;
  std::uint32_t reads_out = 16;     // ORD: own reads outstanding at a time, 1 to kMaxReads
  std::uint32_t reads_in = 16;      // IRD: the peer's outstanding reads, at most kMaxReads; more cause a Terminate
  std::span<const Region> regions;  // must outlive the connection
  bool ready_to_receive = false;    // the peer's first frame is a zero-length write with no target (RFC 6581, 9.2)
  // Large writes are sent from the posted buffer. If that changes before the completion, the peer sees a wrong CRC.
  bool borrows = false;
  // If set, it seals every frame, and `crc` and `borrows` do not apply. It must outlive the connection.
  FrameSeal* seal = nullptr;
};

enum class OperationError : std::uint8_t {
  none,
  access,        // the other end has no such memory, or gives no right to it
  disconnected,  // the connection ended first
};

struct StreamEvent {
  enum class Kind : std::uint8_t { done, received };
  Kind kind = Kind::done;
  OperationId operation;
  OperationError error = OperationError::none;
  std::uint32_t bytes = 0;  // the length of a received message
};

// An address in the peer's memory.
struct RemoteBuffer {
  std::uint32_t stag = 0;
  std::uint64_t offset = 0;
};

struct StreamCounters {
  std::uint64_t reads_served = 0;
  std::uint64_t writes_placed = 0;  // segments
  std::uint64_t sends_placed = 0;   // messages
  std::uint64_t crc_errors = 0;
};

class Stream {
 public:
  static constexpr std::size_t kMaxReads = 32;
  static constexpr std::size_t kQueueDepth = 64;  // posted and not completed
  static constexpr std::size_t kProbeBytes = 8;
  static constexpr std::size_t kMaxReceives = 64;
  static constexpr std::size_t kMaxBorrowed = 16;
  using Pieces = std::array<iovec, 2 * kMaxBorrowed + 1>;

  // `max_payload` limits outgoing frames and sets the buffer sizes. It is a multiple of four.
  explicit Stream(std::size_t max_payload);
  // Resets the stream for a new connection, and reuses the buffers.
  void begin(const StreamTerms& terms);

  // These return false if the queue is full or the stream has ended.
  bool post_read(OperationId id, RemoteBuffer from, std::span<std::byte> into);
  // `probe`: kProbeBytes of readable remote memory, for the read that confirms placement. A zero-length read would be
  // enough, but while another read is in progress, Linux's soft-iWARP answers it with the previous response's length.
  bool post_write(OperationId id, RemoteBuffer to, RemoteBuffer probe, std::span<const std::byte> from);
  bool post_send(OperationId id, RemoteBuffer probe, std::span<const std::byte> message);
  bool post_receive(OperationId id, std::span<std::byte> into);
  // Sends a zero-length write, which some responders need before they process the stream.
  void nudge(RemoteBuffer to);

  // Read TCP input into receive_space(), and then report its length. False means that the stream has ended, and only
  // its Terminate remains to be sent.
  [[nodiscard]] std::span<std::byte> receive_space();
  bool received(std::size_t bytes);
  // The TCP connection ended.
  void closed();

  // The output in order, and the number of its pieces.
  std::size_t gather(Pieces& into);
  // The first piece, which is the only one unless the stream borrows.
  [[nodiscard]] std::span<const std::byte> to_send();
  void sent(std::size_t bytes);

  std::optional<StreamEvent> next_event();
  [[nodiscard]] bool has_events() const { return !events_.empty(); }

  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] const std::optional<TerminateCode>& terminate_sent() const { return terminate_sent_; }
  [[nodiscard]] const std::optional<TerminateCode>& terminate_received() const { return terminate_received_; }
  [[nodiscard]] const StreamCounters& counters() const { return counters_; }
  [[nodiscard]] std::size_t outstanding() const { return operations_.size(); }

 private:
  struct Operation {
    enum class Kind : std::uint8_t { read, write, send };
    Kind kind = Kind::read;
    OperationId id;
    RemoteBuffer remote;              // a write's target
    RemoteBuffer probe;               // what its read request fetches
    std::span<std::byte> into;        // a read's destination
    std::span<const std::byte> from;  // the source of a write or send
    std::size_t emitted = 0;          // bytes that are in the output
    bool data_out = false;            // all segments are in the output
    bool read_out = false;            // the read request is in the output
    std::uint32_t sink = 0;           // the STag for its read response
    std::size_t placed = 0;           // bytes of the read response so far
  };
  struct PendingAnswer {
    ReadRequest request;
    std::span<const std::byte> source;
    std::size_t emitted = 0;
  };
  struct Receive {
    OperationId id;
    std::span<std::byte> into;
  };

  // Output that is not in the output buffer.
  struct Borrowed {
    std::uint64_t after = 0;  // it follows this many bytes of that buffer, counted from the start of the connection
    std::span<const std::byte> bytes;
  };

  bool post(const Operation& operation);
  void pump();
  bool pump_answer();
  bool pump_operation(Operation& operation);
  bool emit_read(Operation& operation);
  [[nodiscard]] std::span<std::byte> output_space(std::size_t bytes);
  bool emit(Segment segment, std::span<const std::byte> payload);
  bool emit_sealed(const Segment& segment, std::span<const std::byte> payload);
  void fail(const TerminateCode& code);
  void end(OperationError first);
  void complete_front(OperationError error);

  bool verify(std::span<std::byte> frame) const;
  bool take_frame(std::span<const std::byte> ulpdu);
  bool take_write(const Segment& segment);
  bool take_read_request(const Segment& segment);
  bool take_read_response(const Segment& segment);
  bool take_send(const Segment& segment);
  bool take_terminate(const Segment& segment);
  const Region* region_of(std::uint32_t stag) const;

  [[nodiscard]] std::span<std::byte> sink_of(const Operation& operation) {
    return operation.kind == Operation::Kind::read ? operation.into : std::span<std::byte>(probed_);
  }

  std::size_t max_payload_;
  StreamTerms terms_;
  std::unique_ptr<std::byte[]> in_;
  std::size_t in_capacity_;
  std::size_t in_first_ = 0;
  std::size_t in_last_ = 0;
  std::unique_ptr<std::byte[]> out_;
  std::size_t out_capacity_;
  std::size_t out_first_ = 0;
  std::size_t out_last_ = 0;
  std::uint64_t out_sent_ = 0;  // bytes of the output buffer
  FixedRing<Borrowed, kMaxBorrowed> borrowed_;
  std::size_t borrowed_bytes_ = 0;

  std::array<std::byte, kProbeBytes> probed_{};  // receives the probes' data, which is ignored
  FixedRing<Operation, kQueueDepth> operations_;
  FixedRing<PendingAnswer, kMaxReads> answers_;
  FixedRing<Receive, kMaxReceives> receives_;
  FixedRing<StreamEvent, kQueueDepth + kMaxReceives> events_;
  std::size_t reads_outstanding_ = 0;
  std::uint32_t next_sink_ = 0;
  std::uint32_t send_message_ = 1;  // MSN of the next message that we send, by queue
  std::uint32_t read_message_ = 1;
  std::uint32_t expect_send_ = 1;  // the next MSN expected from the peer
  std::uint32_t expect_read_ = 1;
  std::size_t send_placed_ = 0;  // bytes of the message that is being received
  bool ended_ = true;
  std::optional<TerminateCode> terminate_sent_;
  std::optional<TerminateCode> terminate_received_;
  StreamCounters counters_;
};

}  // namespace hapair::ccm::iwarp
