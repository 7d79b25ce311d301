#include "agent/daemon/relay/relay_port.h"

#include <sys/epoll.h>

#include <utility>

#include "agent/daemon/relay/frame.h"
#include "ccm/wire/port_channel.h"

namespace hapair::agent {
namespace {

constexpr Duration kCcmTimeout = std::chrono::milliseconds(100);
// Flags in the first byte of each message.
constexpr char kFirstPiece = 1;
constexpr char kLastPiece = 2;

}  // namespace

std::expected<std::unique_ptr<RelayPort>, std::string> RelayPort::open(sd_event* loop, const std::string& ccm_socket,
                                                                       OnFrame on_frame) {
  auto client = ccm::Client::connect(ccm_socket, "hapair-relay", Duration::zero(), kCcmTimeout);
  if (!client) return std::unexpected(client.error().text);
  auto ports = client->request_ports({.memory_bytes = 1}, kCcmTimeout);
  if (!ports) {
    client->leave();
    return std::unexpected(ports.error().text);
  }
  return std::make_unique<RelayPort>(loop, std::move(*client), std::move(*ports), std::move(on_frame));
}

RelayPort::RelayPort(sd_event* loop, ccm::Client client, ccm::Ports ports, OnFrame on_frame)
    : client_(std::move(client)), ports_(std::move(ports)), on_frame_(std::move(on_frame)) {
  events_ = watch_fd(
      loop, ports_.event_fd(), EPOLLIN,
      [](sd_event_source*, int, std::uint32_t, void* context) {
        auto* self = static_cast<RelayPort*>(context);
        self->ports_.dispatch(*self);
        self->pump();
        return 0;
      },
      this);
}

RelayPort::~RelayPort() { client_.leave(); }

void RelayPort::send(std::string frame) {
  outgoing_.push_back(std::move(frame));
  pump();
}

// A partly sent frame is sent again from its start.
void RelayPort::restart() {
  sent_bytes_ = 0;
  incoming_.clear();
}

void RelayPort::pump() {
  while (!outgoing_.empty() && ports_[0].partner().ready) {
    const std::string_view piece = std::string_view(outgoing_.front()).substr(sent_bytes_, ccm::kMaxMessageBytes - 1);
    const bool last = sent_bytes_ + piece.size() == outgoing_.front().size();
    std::string message(1, static_cast<char>((sent_bytes_ == 0 ? kFirstPiece : 0) | (last ? kLastPiece : 0)));
    message += piece;
    if (!ports_[0].send(0, std::as_bytes(std::span(message)))) break;
    sent_bytes_ = last ? 0 : sent_bytes_ + piece.size();
    if (last) outgoing_.pop_front();
  }
  ports_.flush();
}

void RelayPort::received(std::size_t /*port*/, std::span<const std::byte> message) {
  if (message.empty()) return;
  const std::string_view bytes(reinterpret_cast<const char*>(message.data()), message.size());
  if ((bytes.front() & kFirstPiece) != 0 || incoming_.size() > kMaxRelayPayloadBytes + kRelayOverheadBytes)
    incoming_.clear();
  incoming_ += bytes.substr(1);
  if ((bytes.front() & kLastPiece) != 0) on_frame_(std::exchange(incoming_, {}));
}

}  // namespace hapair::agent
