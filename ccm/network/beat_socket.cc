#include "ccm/network/beat_socket.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <utility>
#include <vector>

#include "ccm/base/port_eviction.h"
#include "ccm/base/receive_age.h"

namespace hapair::ccm {
namespace {

// Room for a few hundred heartbeats.
constexpr int kReceiveBytes = 128 * 1024;
// Class selector 6, network control (RFC 2474, RFC 4594): a busy network drops others' packets first.
constexpr int kClass = 48 << 2;

void set(const Fd& socket, int level, int name, int value) {
  (void)::setsockopt(socket.get(), level, name, &value, sizeof value);
}

// The kernel drops datagrams from other hosts before they take room in the queue. connect() would do the same, but
// needs a route, which may not exist yet.
bool accept_only(const Fd& socket, const Endpoint& partner) {
  const bool v4 = partner.family() == AF_INET;
  const std::size_t words = v4 ? 1 : 4;
  const int source_at = SKF_NET_OFF + (v4 ? 12 : 8);
  const std::size_t address_at = v4 ? offsetof(sockaddr_in, sin_addr) : offsetof(sockaddr_in6, sin6_addr);
  std::array<std::uint32_t, 4> address{};
  std::memcpy(address.data(), reinterpret_cast<const std::byte*>(partner.address()) + address_at, 4 * words);
  std::vector<sock_filter> code;
  for (std::size_t i = 0; i < words; ++i) {
    code.push_back(BPF_STMT(BPF_LD | BPF_W | BPF_ABS, static_cast<std::uint32_t>(source_at + 4 * static_cast<int>(i))));
    code.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(address.at(i)), 1, 0));
    code.push_back(BPF_STMT(BPF_RET | BPF_K, 0));
  }
  code.push_back(BPF_STMT(BPF_RET | BPF_K, ~0U));
  const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
  return ::setsockopt(socket.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

}  // namespace

std::expected<BeatSocket, std::string> BeatSocket::open(const Endpoint& local, const Endpoint& partner) {
  Fd socket(::socket(local.family(), SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.valid()) return std::unexpected(errno_text("socket"));
  const bool v4 = local.family() == AF_INET;
  set(socket, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_FREEBIND : IPV6_FREEBIND, 1);
  set(socket, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_TOS : IPV6_TCLASS, kClass);
  if (!v4) set(socket, IPPROTO_IPV6, IPV6_V6ONLY, 1);
  set(socket, SOL_SOCKET, SO_RCVBUF, kReceiveBytes);
  stamp_received(socket);
  if (!accept_only(socket, partner)) return std::unexpected(errno_text("SO_ATTACH_FILTER"));
  if (!bind_by_force(socket, local.address(), local.length())) return std::unexpected(errno_text("bind"));
  return BeatSocket(std::move(socket), partner);
}

bool BeatSocket::send(std::span<const std::byte> datagram) {
  const ssize_t sent =
      ::sendto(socket_.get(), datagram.data(), datagram.size(), MSG_NOSIGNAL, partner_.address(), partner_.length());
  error_ = sent < 0 ? errno : 0;
  return sent == static_cast<ssize_t>(datagram.size());
}

std::span<const Datagram> BeatSocket::receive() {
  std::array<mmsghdr, kBeatBatch> headers{};
  std::array<iovec, kBeatBatch> pieces{};
  std::array<ReceiveStamp, kBeatBatch> stamps{};
  for (std::size_t i = 0; i < kBeatBatch; ++i) {
    pieces[i] = {buffers_[i].data(), buffers_[i].size()};
    headers[i].msg_hdr.msg_iov = &pieces[i];
    headers[i].msg_hdr.msg_iovlen = 1;
    stamps[i].attach_to(headers[i].msg_hdr);
  }
  const int count = ::recvmmsg(socket_.get(), headers.data(), kBeatBatch, MSG_DONTWAIT, nullptr);
  if (count <= 0) return {};
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  const auto came = static_cast<std::size_t>(count);
  for (std::size_t i = 0; i < came; ++i) {
    came_[i] = {std::span(buffers_[i]).first(headers[i].msg_len), age_of(headers[i].msg_hdr, now)};
  }
  return std::span(came_).first(came);
}

}  // namespace hapair::ccm
