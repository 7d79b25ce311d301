#include "ccm/fabric/iwarp/connection.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/base/receive_age.h"

namespace hapair::ccm::iwarp {
namespace {

constexpr std::uint16_t kReads = 16;  // IRD and ORD that we offer
constexpr int kReceivesATurn = 16;    // limits one read loop, so that other connections are served

}  // namespace

bool Connection::dial(const Endpoint& local, const Endpoint& remote, const ConnectRequest& request, bool crc,
                      Duration user_timeout, Instant now) {
  close();
  crc_ = crc;
  since_ = now;
  auto socket = iwarp::dial(local, remote);
  if (!socket) {
    end(socket.error());
    return false;
  }
  socket_ = std::move(*socket);
  tune(socket_, user_timeout);
  const ConnectBytes data = encode(request);
  MpaFrame frame;
  frame.crc = crc;
  frame.enhanced = true;
  frame.ird = frame.ord = kReads;
  frame.private_data = data;
  queue(frame);
  phase_ = Phase::dialling;
  return true;
}

void Connection::take(Fd socket, bool crc, Duration user_timeout, Instant now) {
  close();
  crc_ = crc;
  since_ = now;
  socket_ = std::move(socket);
  tune(socket_, user_timeout);
  phase_ = Phase::awaiting_request;
}

void Connection::accept(std::span<const std::byte> private_data, std::span<const Region> regions) {
  HAPAIR_CHECK(phase_ == Phase::requested, "a request is answered once");
  MpaFrame frame;
  frame.reply = true;
  frame.crc = crc_ || peer_.crc;
  frame.revision = peer_.revision;
  // A revision 2 initiator expects our IRD even if it did not ask for it.
  frame.enhanced = peer_.revision == 2;
  frame.ird = kReads;
  frame.ord = kReads;
  frame.peer_to_peer = frame.rtr_write = peer_.peer_to_peer && peer_.rtr_write;
  frame.private_data = private_data;
  queue(frame);
  phase_ = Phase::up;
  begin_stream(frame.crc, peer_, regions);
  flush();
}

void Connection::reject(std::span<const std::byte> private_data) {
  HAPAIR_CHECK(phase_ == Phase::requested, "a request is answered once");
  MpaFrame frame;
  frame.reply = frame.rejected = true;
  frame.revision = peer_.revision;
  frame.enhanced = peer_.enhanced;
  frame.private_data = private_data;
  queue(frame);
  (void)send_negotiation();
  // Close without a reset, so that the peer can read the rejection.
  const linger orderly{0, 0};
  (void)::setsockopt(socket_.get(), SOL_SOCKET, SO_LINGER, &orderly, sizeof orderly);
  end(FabricError::refused);
}

void Connection::begin_stream(bool crc, const MpaFrame& peer, std::span<const Region> regions) {
  StreamTerms terms;
  terms.crc = crc;
  terms.borrows = borrows_;
  terms.seal = seal_;
  terms.regions = regions;
  terms.reads_in = Stream::kMaxReads;
  terms.ready_to_receive = !peer.reply && peer.peer_to_peer && peer.rtr_write;
  const std::uint32_t offered = peer.enhanced && peer.ird > 0 ? peer.ird : kReads;
  terms.reads_out = std::min<std::uint32_t>(offered, kReads);
  stream_.begin(terms);
}

// A forked child of a consumer may hold the socket too, and closing it would then leave it in the epoll set.
void Connection::close_socket() {
  if (socket_.valid() && watched_ != 0) (void)::epoll_ctl(epoll_, EPOLL_CTL_DEL, socket_.get(), nullptr);
  socket_.reset();
}

void Connection::close() {
  close_socket();
  phase_ = Phase::idle;
  watched_ = 0;
  moved_ = 0;
  came_ = {};
  seal_ = nullptr;
  reply_ = {};
  wakes_from_ = 1;
  blocked_ = malformed_ = other_version_ = false;
  error_ = FabricError::none;
  in_bytes_ = out_bytes_ = out_sent_ = 0;
  stream_.closed();
}

void Connection::end(FabricError error) {
  error_ = error;
  phase_ = Phase::ended;
  blocked_ = false;
  close_socket();
  stream_.closed();
}

void Connection::end_malformed() {
  malformed_ = true;
  end(FabricError::disconnected);
}

void Connection::queue(const MpaFrame& frame) {
  out_bytes_ = encode(frame, out_);
  out_sent_ = 0;
}

// Returns true once our whole frame has been sent.
bool Connection::send_negotiation() {
  while (out_sent_ < out_bytes_) {
    const ssize_t n = ::send(socket_.get(), out_.data() + out_sent_, out_bytes_ - out_sent_, MSG_NOSIGNAL);
    if (n > 0) {
      out_sent_ += static_cast<std::size_t>(n);
      continue;
    }
    blocked_ = errno == EAGAIN || errno == EINTR;
    if (!blocked_) end(fabric_error(errno, FabricError::disconnected));
    return false;
  }
  blocked_ = false;
  return true;
}

void Connection::work(bool holds) {
  if (phase_ == Phase::dialling) {
    int error = 0;
    socklen_t length = sizeof error;
    (void)::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &length);
    if (error != 0) return end(fabric_error(error, FabricError::retry_exceeded));
    sockaddr_storage peer{};
    length = sizeof peer;
    if (::getpeername(socket_.get(), reinterpret_cast<sockaddr*>(&peer), &length) != 0) return;  // not connected yet
    if (!send_negotiation()) return;
    phase_ = Phase::awaiting_reply;
  }
  if (phase_ == Phase::awaiting_reply || phase_ == Phase::awaiting_request) read_negotiation();
  if (phase_ == Phase::up) {
    flush();
    if (phase_ == Phase::up) read_stream(holds);
  }
}

void Connection::read_negotiation() {
  while (phase_ == Phase::awaiting_reply || phase_ == Phase::awaiting_request) {
    // Read only the frame, because the following bytes belong to the stream.
    const bool reply = phase_ == Phase::awaiting_reply;
    std::size_t wanted = kMpaHeaderBytes;
    if (in_bytes_ >= kMpaHeaderBytes) {
      const auto parsed = parse_mpa(std::span(in_).first(in_bytes_), reply);
      if (!parsed) return end_malformed();
      if (*parsed) {
        if (reply) {
          take_reply(**parsed);
        } else {
          take_request(**parsed);
        }
        return;
      }
      wanted = kMpaHeaderBytes + (std::to_integer<std::size_t>(in_[18]) << 8U) + std::to_integer<std::size_t>(in_[19]);
    } else if (in_bytes_ > 0 && !parse_mpa(std::span(in_).first(in_bytes_), reply)) {
      return end_malformed();
    }
    const ssize_t n = ::recv(socket_.get(), in_.data() + in_bytes_, wanted - in_bytes_, 0);
    if (n > 0) {
      in_bytes_ += static_cast<std::size_t>(n);
      continue;
    }
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
    return end(n == 0 ? FabricError::disconnected : fabric_error(errno, FabricError::disconnected));
  }
}

void Connection::take_reply(const ParsedMpa& parsed) {
  const MpaFrame& frame = parsed.frame;
  reply_ = frame.private_data;
  if (frame.rejected) return end(FabricError::refused);
  if (frame.markers) return end_malformed();
  const auto answer = parse_connect_answer(frame.private_data);
  if (!answer) return end_malformed();
  answer_ = *answer;
  phase_ = Phase::up;
  begin_stream(crc_ || frame.crc, frame, {});
}

void Connection::take_request(const ParsedMpa& parsed) {
  const MpaFrame& frame = parsed.frame;
  peer_ = frame;
  peer_.private_data = {};
  const auto request = parse_connect_request(frame.private_data);
  phase_ = Phase::requested;
  if (!request || frame.markers) {
    malformed_ = true;
    other_version_ = !request && request.error() == ConnectDataError::version;
    reject();
    return;
  }
  request_ = *request;
}

void Connection::flush() {
  if (phase_ != Phase::up || !send_negotiation()) return;
  while (true) {
    Stream::Pieces pieces;
    msghdr message{};
    message.msg_iov = pieces.data();
    message.msg_iovlen = stream_.gather(pieces);
    if (message.msg_iovlen == 0) break;
    const ssize_t n = message.msg_iovlen == 1
                          ? ::send(socket_.get(), pieces[0].iov_base, pieces[0].iov_len, MSG_NOSIGNAL)
                          : ::sendmsg(socket_.get(), &message, MSG_NOSIGNAL);
    if (n > 0) {
      stream_.sent(static_cast<std::size_t>(n));
      moved_ += static_cast<std::size_t>(n);
      continue;
    }
    blocked_ = errno == EAGAIN || errno == EINTR;
    if (!blocked_) end(fabric_error(errno, FabricError::disconnected));
    return;
  }
  blocked_ = false;
}

ssize_t Connection::receive(std::span<std::byte> space) {
  iovec piece{space.data(), space.size()};
  ReceiveStamp stamp;
  msghdr header{};
  header.msg_iov = &piece;
  header.msg_iovlen = 1;
  stamp.attach_to(header);
  const ssize_t n = ::recvmsg(socket_.get(), &header, 0);
  if (n <= 0) return n;
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  came_ = SystemClock().now() - age_of(header, now);
  return n;
}

void Connection::wake_from(int bytes) {
  if (phase_ != Phase::up || std::exchange(wakes_from_, bytes) == bytes) return;
  (void)::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof bytes);
}

void Connection::read_stream(bool holds) {
  for (int i = 0; i < kReceivesATurn; ++i) {
    const std::span<std::byte> space = stream_.receive_space();
    const ssize_t n = receive(space);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (n <= 0) return end(n == 0 ? FabricError::disconnected : fabric_error(errno, FabricError::disconnected));
    moved_ += static_cast<std::size_t>(n);
    const bool goes_on = stream_.received(static_cast<std::size_t>(n));
    if (!goes_on) {
      // Close without a reset, so that the peer can read the Terminate.
      const linger orderly{0, 0};
      (void)::setsockopt(socket_.get(), SOL_SOCKET, SO_LINGER, &orderly, sizeof orderly);
      flush();
      if (phase_ != Phase::up) return;
      (void)::shutdown(socket_.get(), SHUT_WR);
      const auto& word = stream_.terminate_received();
      return end(word && is_access_error(*word) ? FabricError::remote_access : FabricError::disconnected);
    }
    const bool drained = static_cast<std::size_t>(n) < space.size();
    if (drained && holds && stream_.has_events()) return;
    flush();
    if (phase_ != Phase::up || drained) return;
  }
}

void Connection::watch(const Fd& epoll, std::uint64_t number) {
  if (!socket_.valid()) {
    watched_ = 0;
    return;
  }
  const bool writes = phase_ == Phase::dialling || blocked_;
  const std::uint32_t wanted = EPOLLIN | (writes ? std::uint32_t{EPOLLOUT} : 0U);
  if (watched_ == wanted && number_ == number) return;
  epoll_event event{};
  event.events = wanted;
  event.data.u64 = number;
  (void)::epoll_ctl(epoll.get(), watched_ == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, socket_.get(), &event);
  epoll_ = epoll.get();
  watched_ = wanted;
  number_ = number;
}

}  // namespace hapair::ccm::iwarp
