#include "agent/health/reachability/frame_probe.h"

#include <fmt/core.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <vector>
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {
namespace {

constexpr int kSmallPacketBytes = 128;
constexpr int kLargestProbeBytes = 65'000;
constexpr Duration kEchoTimeout = std::chrono::milliseconds(100);
constexpr std::size_t kEchoHeaderBytes = 8;

using ResolvedAddress = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

ResolvedAddress numeric_address(const std::string& text) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  return {::getaddrinfo(text.c_str(), nullptr, &hints, &found) == 0 ? found : nullptr, ::freeaddrinfo};
}

class EchoSocket {
 public:
  EchoSocket(const addrinfo& own, const addrinfo& partner, std::stop_token stop)
      : ipv4_(partner.ai_family == AF_INET),
        socket_(::socket(partner.ai_family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
                         ipv4_ ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6})),
        stop_(std::move(stop)) {
    const int never_fragment = IP_PMTUDISC_DO;
    ::setsockopt(socket_.get(), level(), ipv4_ ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER, &never_fragment,
                 sizeof never_fragment);
    if (::bind(socket_.get(), own.ai_addr, own.ai_addrlen) != 0 ||
        ::connect(socket_.get(), partner.ai_addr, partner.ai_addrlen) != 0)
      socket_.reset();
  }

  // 0 if it is unknown.
  [[nodiscard]] int mtu() const {
    int bytes = 0;
    socklen_t length = sizeof bytes;
    ::getsockopt(socket_.get(), level(), ipv4_ ? IP_MTU : IPV6_MTU, &bytes, &length);
    return bytes;
  }

  bool passes(int packet_bytes, int tries) {
    for (; tries > 0 && !stop_.stop_requested(); --tries) {
      send(packet_bytes);
      if (answered()) return true;
    }
    return false;
  }

 private:
  [[nodiscard]] int level() const { return ipv4_ ? int{IPPROTO_IP} : int{IPPROTO_IPV6}; }

  // The sequence number is the packet's size, so a late answer still counts for the right size.
  void send(int packet_bytes) {
    const auto id = static_cast<unsigned>(::gettid()) & 0xffffU;
    const auto size = static_cast<unsigned>(packet_bytes);
    const std::uint8_t type = ipv4_ ? ICMP_ECHO : ICMP6_ECHO_REQUEST;
    unsigned sum = (unsigned{type} << 8U) + id + size;  // the payload is zeros; the kernel sums ICMPv6
    while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16U);
    request_.assign(size - (ipv4_ ? sizeof(iphdr) : sizeof(ip6_hdr)), 0);
    request_[0] = type;
    std::size_t at = 2;
    for (const unsigned word : {~sum, id, size}) {
      request_[at++] = static_cast<std::uint8_t>(word >> 8U);
      request_[at++] = static_cast<std::uint8_t>(word);
    }
    ::send(socket_.get(), request_.data(), request_.size(), 0);
  }

  bool answered() {
    const SystemClock clock;
    for (const Instant end = clock.now() + kEchoTimeout; clock.now() < end && !stop_.stop_requested();) {
      pollfd wait{socket_.get(), POLLIN, 0};
      ::poll(&wait, 1, 10);
      std::array<std::uint8_t, 128> reply{};
      if (::recv(socket_.get(), reply.data(), reply.size(), 0) < static_cast<ssize_t>(kEchoHeaderBytes)) continue;
      const std::uint8_t* header = reply.data() + (ipv4_ ? (reply[0] & 15U) * 4U : 0U);
      if (header[0] == (ipv4_ ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY) &&
          std::equal(header + 4, header + kEchoHeaderBytes, request_.begin() + 4))
        return true;
    }
    return false;
  }

  bool ipv4_;
  Fd socket_;
  std::stop_token stop_;
  std::vector<std::uint8_t> request_;
};

}  // namespace

std::optional<FrameLoss> probe_frames(const std::string& own_address, const std::string& partner_address,
                                      const std::stop_token& stop) {
  constexpr int kFullSizeTries = 5;
  const ResolvedAddress own = numeric_address(own_address);
  const ResolvedAddress partner = numeric_address(partner_address);
  if (!own || !partner) return std::nullopt;
  EchoSocket socket(*own, *partner, stop);
  const int mtu = socket.mtu();
  const int full = std::min(mtu, kLargestProbeBytes);
  if (full <= kSmallPacketBytes || !socket.passes(kSmallPacketBytes, 1) || socket.passes(full, kFullSizeTries))
    return std::nullopt;
  int passing = kSmallPacketBytes;
  for (int failing = full; failing - passing > 1;) {
    const int middle = (passing + failing) / 2;
    (socket.passes(middle, 2) ? passing : failing) = middle;
  }
  // A link that was down for a moment, or a rate limit, gives a different result now.
  if (socket.passes(full, kFullSizeTries) || !socket.passes(passing, 2)) return std::nullopt;
  return FrameLoss{mtu, passing};
}

std::string frame_loss_text(const FrameLoss& loss) {
  return fmt::format("drops packets above {} bytes, but its MTU is {}", loss.largest, loss.mtu);
}

std::string frame_loss_remedy(const FrameLoss& loss) {
  return fmt::format("allow an MTU of {} on the switch and both adapters, or set the MTU to {} on both nodes", loss.mtu,
                     loss.largest);
}

}  // namespace hapair::agent
