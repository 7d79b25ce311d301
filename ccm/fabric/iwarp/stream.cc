#include "ccm/fabric/iwarp/stream.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/base/crc32c.h"
#include "ccm/base/uncached_copy.h"
#include "ccm/fabric/iwarp/big_endian.h"
#include "ccm/fabric/iwarp/frame_seal.h"
#include "ccm/fabric/iwarp/mpa.h"

namespace hapair::ccm::iwarp {
namespace {

// STags for the answers to our reads. They are used for nothing else.
constexpr std::uint32_t kSinkStags = 0x5200'0000;

constexpr std::size_t kOutputFrames = 4;            // the output buffer holds this many of the largest frames
constexpr std::size_t kLeastBorrowedBytes = 8192;   // a copy of less is cheaper than another piece
constexpr std::size_t kLeastUncachedBytes = 16384;  // of a write that is placed without the cache

std::size_t output_capacity(std::size_t max_payload) {
  return kOutputFrames * sealed_frame_bytes(kUntaggedHeaderBytes + max_payload);
}

std::size_t header_bytes(const Segment& segment) { return segment.tagged ? kTaggedHeaderBytes : kUntaggedHeaderBytes; }

// Writes a frame's length and DDP header, and returns them.
std::span<std::byte> put_head(const Segment& segment, std::size_t payload_bytes, std::span<std::byte> frame) {
  put_u16(frame, static_cast<std::uint16_t>(header_bytes(segment) + payload_bytes));
  encode_header(segment, frame.subspan(kFpduLengthBytes));
  return frame.first(kFpduLengthBytes + header_bytes(segment));
}

}  // namespace

Stream::Stream(std::size_t max_payload)
    : max_payload_(max_payload),
      in_capacity_(2 * sealed_frame_bytes(kMaxUlpdu)),
      out_capacity_(output_capacity(max_payload)) {
  HAPAIR_CHECK(
      max_payload >= kReadRequestBytes && max_payload % 4 == 0 && max_payload + kUntaggedHeaderBytes <= kMaxUlpdu,
      "a frame has its limits");
  in_ = std::make_unique<std::byte[]>(in_capacity_);
  out_ = std::make_unique<std::byte[]>(out_capacity_);
}

void Stream::begin(const StreamTerms& terms) {
  HAPAIR_CHECK(terms.reads_in <= kMaxReads && terms.reads_out <= kMaxReads && terms.reads_out > 0, "reads are bounded");
  terms_ = terms;
  in_first_ = in_last_ = out_first_ = out_last_ = 0;
  out_sent_ = borrowed_bytes_ = 0;
  borrowed_.clear();
  operations_.clear();
  answers_.clear();
  receives_.clear();
  events_.clear();
  reads_outstanding_ = 0;
  next_sink_ = 0;
  send_message_ = read_message_ = expect_send_ = expect_read_ = 1;
  send_placed_ = 0;
  ended_ = false;
  terminate_sent_.reset();
  terminate_received_.reset();
  counters_ = {};
}

// ---- own operations ----------------------------------------------------------------------------------------------

bool Stream::post(const Operation& operation) {
  if (ended_ || operations_.full() || operations_.size() + events_.size() >= kQueueDepth) return false;
  operations_.push(operation);
  pump();
  return true;
}

bool Stream::post_read(OperationId id, RemoteBuffer from, std::span<std::byte> into) {
  Operation operation;
  operation.kind = Operation::Kind::read;
  operation.id = id;
  operation.probe = from;
  operation.into = into;
  operation.data_out = true;
  return post(operation);
}

bool Stream::post_write(OperationId id, RemoteBuffer to, RemoteBuffer probe, std::span<const std::byte> from) {
  Operation operation;
  operation.kind = Operation::Kind::write;
  operation.id = id;
  operation.remote = to;
  operation.probe = probe;
  operation.from = from;
  return post(operation);
}

bool Stream::post_send(OperationId id, RemoteBuffer probe, std::span<const std::byte> message) {
  Operation operation;
  operation.kind = Operation::Kind::send;
  operation.id = id;
  operation.probe = probe;
  operation.from = message;
  return post(operation);
}

bool Stream::post_receive(OperationId id, std::span<std::byte> into) {
  if (ended_ || receives_.full()) return false;
  receives_.push({id, into});
  return true;
}

void Stream::nudge(RemoteBuffer to) {
  Segment segment;
  segment.opcode = Opcode::write;
  segment.tagged = segment.last = true;
  segment.stag = to.stag;
  segment.offset = to.offset;
  if (!ended_) (void)emit(segment, {});
}

// Fills the output buffer. Read responses go first, because the peer is waiting for them.
void Stream::pump() {
  while (!ended_ && pump_answer()) {
  }
  for (std::size_t i = 0; !ended_ && i < operations_.size(); ++i) {
    Operation& operation = operations_.at(i);
    if (operation.read_out) continue;
    if (!pump_operation(operation)) return;
  }
}

// Returns true if it emitted a segment of a read response.
bool Stream::pump_answer() {
  if (answers_.empty()) return false;
  PendingAnswer& answer = answers_.front();
  const std::size_t left = answer.source.size() - answer.emitted;
  const std::size_t n = std::min(left, max_payload_);
  Segment segment;
  segment.opcode = Opcode::read_response;
  segment.tagged = true;
  segment.last = n == left;
  segment.stag = answer.request.sink_stag;
  segment.offset = answer.request.sink_offset + answer.emitted;
  if (!emit(segment, answer.source.subspan(answer.emitted, n))) return false;
  answer.emitted += n;
  if (segment.last) {
    ++counters_.reads_served;
    answers_.pop();
  }
  return true;
}

// Returns true once the whole operation is in the output.
bool Stream::pump_operation(Operation& operation) {
  while (!operation.data_out) {
    const std::size_t left = operation.from.size() - operation.emitted;
    const std::size_t n = std::min(left, max_payload_);
    const bool last = n == left;
    Segment segment;
    segment.last = last;
    if (operation.kind == Operation::Kind::write) {
      segment.opcode = Opcode::write;
      segment.tagged = true;
      segment.stag = operation.remote.stag;
      segment.offset = operation.remote.offset + operation.emitted;
    } else {
      segment.opcode = Opcode::send;
      segment.queue = kSendQueue;
      segment.message = send_message_;
      segment.message_offset = static_cast<std::uint32_t>(operation.emitted);
    }
    if (!emit(segment, operation.from.subspan(operation.emitted, n))) return false;
    operation.emitted += n;
    operation.data_out = last;
    if (last && operation.kind == Operation::Kind::send) ++send_message_;
  }
  return emit_read(operation);
}

bool Stream::emit_read(Operation& operation) {
  if (reads_outstanding_ >= terms_.reads_out) return false;
  const std::uint32_t sink = kSinkStags | (next_sink_ & 0xffffU);
  std::array<std::byte, kReadRequestBytes> payload{};
  encode(ReadRequest{sink, 0, static_cast<std::uint32_t>(sink_of(operation).size()), operation.probe.stag,
                     operation.probe.offset},
         payload);
  Segment segment;
  segment.opcode = Opcode::read_request;
  segment.last = true;
  segment.queue = kReadQueue;
  segment.message = read_message_;
  if (!emit(segment, payload)) return false;
  ++read_message_;
  ++next_sink_;
  ++reads_outstanding_;
  operation.sink = sink;
  operation.read_out = true;
  return true;
}

// ---- output ------------------------------------------------------------------------------------------------------

std::span<std::byte> Stream::output_space(std::size_t bytes) {
  if (out_first_ == out_last_) out_first_ = out_last_ = 0;
  if (out_capacity_ - out_last_ < bytes && out_first_ > 0) {
    std::memmove(out_.get(), out_.get() + out_first_, out_last_ - out_first_);
    out_last_ -= out_first_;
    out_first_ = 0;
  }
  if (out_capacity_ - out_last_ < bytes) return {};
  return {out_.get() + out_last_, bytes};
}

// Appends one frame to the output. Returns false if there is no room.
bool Stream::emit(Segment segment, std::span<const std::byte> payload) {
  if (terms_.seal != nullptr) return emit_sealed(segment, payload);
  const FpduShape shape = fpdu_shape(header_bytes(segment) + payload.size());
  const bool borrows = terms_.borrows && segment.opcode == Opcode::write && payload.size() >= kLeastBorrowedBytes;
  // The limit keeps a payload in the processor's cache from its CRC until it is sent.
  if (borrows && (borrowed_.full() || borrowed_bytes_ >= out_capacity_)) return false;
  const std::span<std::byte> frame = output_space(shape.bytes - (borrows ? payload.size() : 0));
  if (frame.empty()) return false;
  const std::span<std::byte> head = put_head(segment, payload.size(), frame);
  const std::span<std::byte> padding = frame.last(shape.padding + kFpduCrcBytes).first(shape.padding);
  std::ranges::fill(padding, std::byte{0});
  std::uint32_t crc = 0;
  if (borrows) {
    borrowed_.push({out_sent_ + out_last_ - out_first_ + head.size(), payload});
    borrowed_bytes_ += payload.size();
    if (terms_.crc) crc = crc32c(padding, crc32c(payload, crc32c(head)));
  } else {
    if (!payload.empty()) std::memcpy(frame.data() + head.size(), payload.data(), payload.size());
    if (terms_.crc) crc = crc32c(frame.first(frame.size() - kFpduCrcBytes));
  }
  std::memcpy(frame.last(kFpduCrcBytes).data(), &crc, sizeof crc);  // little-endian, unlike the rest
  out_last_ += frame.size();
  return true;
}

// Encryption takes the place of the copy. If the seal fails, nothing more is sent, and the connection times out.
bool Stream::emit_sealed(const Segment& segment, std::span<const std::byte> payload) {
  const std::span<std::byte> frame = output_space(sealed_frame_bytes(header_bytes(segment) + payload.size()));
  if (frame.empty() || !terms_.seal->seal(frame, put_head(segment, payload.size(), frame).size(), payload))
    return false;
  out_last_ += frame.size();
  return true;
}

std::size_t Stream::gather(Pieces& into) {
  if (!ended_) pump();
  std::size_t count = 0;
  const auto add = [&](const std::byte* first, std::size_t bytes) {
    if (bytes > 0) into.at(count++) = {const_cast<std::byte*>(first), bytes};
  };
  std::size_t from = out_first_;
  for (std::size_t i = 0; i < borrowed_.size(); ++i) {
    const Borrowed& each = borrowed_.at(i);
    const std::size_t until = out_first_ + (each.after - out_sent_);
    add(out_.get() + from, until - from);
    add(each.bytes.data(), each.bytes.size());
    from = until;
  }
  add(out_.get() + from, out_last_ - from);
  return count;
}

std::span<const std::byte> Stream::to_send() {
  Pieces pieces;
  if (gather(pieces) == 0) return {};
  return {static_cast<const std::byte*>(pieces[0].iov_base), pieces[0].iov_len};
}

void Stream::sent(std::size_t bytes) {
  HAPAIR_CHECK(bytes <= out_last_ - out_first_ + borrowed_bytes_, "no more is sent than there is");
  while (bytes > 0) {
    const std::size_t own =
        borrowed_.empty() ? bytes : std::min<std::size_t>(bytes, borrowed_.front().after - out_sent_);
    out_first_ += own;
    out_sent_ += own;
    bytes -= own;
    if (bytes == 0) return;
    std::span<const std::byte>& rest = borrowed_.front().bytes;
    const std::size_t taken = std::min(bytes, rest.size());
    rest = rest.subspan(taken);
    borrowed_bytes_ -= taken;
    bytes -= taken;
    if (rest.empty()) borrowed_.pop();
  }
}

// ---- input -------------------------------------------------------------------------------------------------------

std::span<std::byte> Stream::receive_space() {
  if (in_first_ == in_last_) in_first_ = in_last_ = 0;
  // Only a partial frame remains, and the buffer holds two of the largest frames.
  if (in_first_ > 0 && in_capacity_ - in_last_ < in_capacity_ / 2) {
    std::memmove(in_.get(), in_.get() + in_first_, in_last_ - in_first_);
    in_last_ -= in_first_;
    in_first_ = 0;
  }
  return {in_.get() + in_last_, in_capacity_ - in_last_};
}

bool Stream::received(std::size_t bytes) {
  if (ended_) return false;
  HAPAIR_CHECK(bytes <= in_capacity_ - in_last_, "no more was received than there was room for");
  in_last_ += bytes;
  while (!ended_ && in_last_ - in_first_ >= kFpduLengthBytes) {
    const std::span<std::byte> rest(in_.get() + in_first_, in_last_ - in_first_);
    const std::size_t length = get_u16(rest);
    const std::size_t frame_bytes = terms_.seal != nullptr ? sealed_frame_bytes(length) : fpdu_shape(length).bytes;
    // Fail now, because no further input could make this a valid segment.
    if (length < kTaggedHeaderBytes) {
      fail(terminate::kMpaLength);
      break;
    }
    if (rest.size() < frame_bytes) break;
    if (!verify(rest.first(frame_bytes))) {
      ++counters_.crc_errors;
      fail(terminate::kMpaCrc);
      break;
    }
    in_first_ += frame_bytes;
    if (!take_frame(rest.subspan(kFpduLengthBytes, length))) break;
  }
  if (!ended_) pump();
  return !ended_;
}

// A sealed frame is decrypted in the input buffer, which no consumer sees.
bool Stream::verify(std::span<std::byte> frame) const {
  if (terms_.seal != nullptr) return terms_.seal->open(frame);
  std::uint32_t crc = 0;
  std::memcpy(&crc, frame.last(kFpduCrcBytes).data(), sizeof crc);
  return !terms_.crc || crc == crc32c(frame.first(frame.size() - kFpduCrcBytes));
}

bool Stream::take_frame(std::span<const std::byte> ulpdu) {
  const auto segment = parse_segment(ulpdu);
  if (!segment) {
    fail(segment.error());
    return false;
  }
  switch (segment->opcode) {
    case Opcode::write:
      return take_write(*segment);
    case Opcode::read_request:
      return take_read_request(*segment);
    case Opcode::read_response:
      return take_read_response(*segment);
    case Opcode::send:
    case Opcode::send_solicited:
      return take_send(*segment);
    case Opcode::send_invalidate:
    case Opcode::send_solicited_invalidate:
      // The peer may not invalidate any of our STags.
      fail(terminate::kInvalidateStag);
      return false;
    case Opcode::terminate:
      return take_terminate(*segment);
  }
  return false;
}

const Region* Stream::region_of(std::uint32_t stag) const {
  const auto found = std::ranges::find(terms_.regions, stag, &Region::stag);
  return found == terms_.regions.end() ? nullptr : &*found;
}

bool Stream::take_write(const Segment& segment) {
  if (std::exchange(terms_.ready_to_receive, false) && segment.payload.empty()) return true;
  const Region* region = region_of(segment.stag);
  const auto refuse = [this](const TerminateCode& code) {
    fail(code);
    return false;
  };
  if (region == nullptr) return refuse(terminate::kTaggedInvalidStag);
  if (!region->remote_write) return refuse(terminate::kTaggedRights);
  if (segment.offset + segment.payload.size() < segment.offset) return refuse(terminate::kTaggedWrap);
  if (segment.offset < region->base || segment.offset - region->base > region->memory.size() ||
      region->memory.size() - (segment.offset - region->base) < segment.payload.size()) {
    return refuse(terminate::kTaggedBounds);
  }
  std::byte* const place = region->memory.data() + (segment.offset - region->base);
  if (segment.payload.size() >= kLeastUncachedBytes) {
    uncached_copy(segment.payload, place);
  } else if (!segment.payload.empty()) {
    std::memcpy(place, segment.payload.data(), segment.payload.size());
  }
  ++counters_.writes_placed;
  return true;
}

bool Stream::take_read_request(const Segment& segment) {
  const auto refuse = [this](const TerminateCode& code) {
    fail(code);
    return false;
  };
  if (segment.message != expect_read_) return refuse(terminate::kUntaggedMessage);
  if (segment.message_offset != 0 || !segment.last) return refuse(terminate::kUntaggedOffset);
  const auto request = parse_read_request(segment.payload);
  if (!request) return refuse(request.error());
  if (answers_.size() >= terms_.reads_in) return refuse(terminate::kUntaggedNoBuffer);
  const Region* region = region_of(request->source_stag);
  if (region == nullptr) return refuse(terminate::kReadInvalidStag);
  if (request->source_offset + request->length < request->source_offset) return refuse(terminate::kReadWrap);
  const std::uint64_t at = request->source_offset - region->base;
  if (request->source_offset < region->base || at > region->memory.size() ||
      region->memory.size() - at < request->length) {
    return refuse(terminate::kReadBounds);
  }
  // A zero-length read exposes nothing. It only confirms that earlier writes were placed.
  if (request->length > 0 && !region->remote_read) return refuse(terminate::kReadRights);
  ++expect_read_;
  answers_.push({*request, region->memory.subspan(at, request->length), 0});
  return true;
}

// Answers come in the order of the requests, whole and without gaps.
bool Stream::take_read_response(const Segment& segment) {
  Operation* waiting = nullptr;
  for (std::size_t i = 0; i < operations_.size() && waiting == nullptr; ++i) {
    if (operations_.at(i).read_out) waiting = &operations_.at(i);
  }
  if (waiting == nullptr || segment.stag != waiting->sink) {
    fail(terminate::kTaggedInvalidStag);
    return false;
  }
  const std::span<std::byte> sink = sink_of(*waiting);
  const std::size_t wanted = sink.size();
  if (segment.offset != waiting->placed || segment.payload.size() > wanted - waiting->placed ||
      segment.last != (segment.payload.size() == wanted - waiting->placed)) {
    fail(terminate::kTaggedBounds);
    return false;
  }
  if (!segment.payload.empty()) {
    std::memcpy(sink.data() + waiting->placed, segment.payload.data(), segment.payload.size());
  }
  waiting->placed += segment.payload.size();
  if (!segment.last) return true;
  --reads_outstanding_;
  HAPAIR_CHECK(waiting == &operations_.front(), "operations are read out in their order");
  complete_front(OperationError::none);
  return true;
}

bool Stream::take_send(const Segment& segment) {
  if (segment.message != expect_send_) {
    fail(terminate::kUntaggedMessage);
    return false;
  }
  if (receives_.empty()) {
    fail(terminate::kUntaggedNoBuffer);
    return false;
  }
  const Receive& receive = receives_.front();
  if (segment.message_offset != send_placed_) {
    fail(terminate::kUntaggedOffset);
    return false;
  }
  if (segment.payload.size() > receive.into.size() - send_placed_) {
    fail(terminate::kUntaggedTooLong);
    return false;
  }
  if (!segment.payload.empty()) {
    std::memcpy(receive.into.data() + send_placed_, segment.payload.data(), segment.payload.size());
  }
  send_placed_ += segment.payload.size();
  if (!segment.last) return true;
  events_.push(
      {StreamEvent::Kind::received, receive.id, OperationError::none, static_cast<std::uint32_t>(send_placed_)});
  receives_.pop();
  send_placed_ = 0;
  ++expect_send_;
  ++counters_.sends_placed;
  return true;
}

bool Stream::take_terminate(const Segment& segment) {
  terminate_received_ = parse_terminate(segment.payload);
  end(is_access_error(*terminate_received_) ? OperationError::access : OperationError::disconnected);
  return false;
}

// ---- the end -----------------------------------------------------------------------------------------------------

// Queues a Terminate, after the frames that are still unsent.
void Stream::fail(const TerminateCode& code) {
  Segment segment;
  segment.opcode = Opcode::terminate;
  segment.last = true;
  segment.queue = kTerminateQueue;
  segment.message = 1;
  const auto payload = encode(code);
  (void)emit(segment, payload);  // if it does not fit, the connection just ends
  terminate_sent_ = code;
  end(OperationError::disconnected);
}

void Stream::closed() {
  if (!ended_) end(OperationError::disconnected);
}

// The first operation gets the error, and the others are flushed.
void Stream::end(OperationError first) {
  ended_ = true;
  while (!operations_.empty()) {
    complete_front(first);
    first = OperationError::disconnected;
  }
  while (!receives_.empty()) receives_.pop();
}

void Stream::complete_front(OperationError error) {
  events_.push({StreamEvent::Kind::done, operations_.front().id, error, 0});
  operations_.pop();
}

std::optional<StreamEvent> Stream::next_event() {
  if (events_.empty()) return std::nullopt;
  const StreamEvent event = events_.front();
  events_.pop();
  return event;
}

}  // namespace hapair::ccm::iwarp
