#include "agent/types/address/claim_listener.h"

#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <sys/socket.h>
#include <algorithm>
#include <array>
#include <cstddef>
#include <span>

namespace hapair::agent {
namespace {

// Offsets in an Ethernet ARP packet, and in a neighbor advertisement.
constexpr std::size_t kArpSenderHardwareAt = 8;
constexpr std::size_t kArpSenderAt = 14;
constexpr std::size_t kAdvertisedTargetAt = 8;
constexpr std::size_t kAdvertisedOptionsAt = 24;

// The kernel filters by sender, so that a busy network cannot fill the buffer.
Fd listen_for_arp(const AddressBytes& address, int interface) {
  std::uint32_t sender = 0;
  for (const std::uint8_t byte : address) sender = sender << 8U | byte;
  std::array<sock_filter, 4> program{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, kArpSenderAt},
                                      {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, sender},
                                      {BPF_RET | BPF_K, 0, 0, ETH_ZLEN},
                                      {BPF_RET | BPF_K, 0, 0, 0}}};
  const sock_fprog filter{program.size(), program.data()};
  const sockaddr_ll local{AF_PACKET, htons(ETHERTYPE_ARP), interface, 0, 0, 0, {}};
  Fd socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const bool ready = ::setsockopt(socket.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 &&
                     ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&local), sizeof local) == 0;
  return ready ? std::move(socket) : Fd();
}

Fd listen_for_advertisements(int interface) {
  icmp6_filter blocked{};
  std::ranges::fill(blocked.icmp6_filt, UINT32_MAX);
  blocked.icmp6_filt[ND_NEIGHBOR_ADVERT / 32] &= ~(1U << (ND_NEIGHBOR_ADVERT % 32U));
  Fd socket(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6));
  ::setsockopt(socket.get(), IPPROTO_ICMPV6, ICMP6_FILTER, &blocked, sizeof blocked);
  ::setsockopt(socket.get(), SOL_SOCKET, SO_BINDTOIFINDEX, &interface, sizeof interface);
  return socket;
}

// Empty unless the packet claims `address`.
std::span<const std::uint8_t> claimant_in(std::span<const std::uint8_t> packet, const AddressBytes& address) {
  const bool ipv4 = address.size() == sizeof(in_addr);
  const std::size_t at = ipv4 ? kArpSenderAt : kAdvertisedTargetAt;
  if (packet.size() < at + address.size() || !std::ranges::equal(packet.subspan(at, address.size()), address))
    return {};
  if (ipv4) return packet.subspan(kArpSenderHardwareAt, ETH_ALEN);
  for (auto options = packet.subspan(kAdvertisedOptionsAt); options.size() >= 2 + ETH_ALEN && options[1] != 0;) {
    if (options[0] == ND_OPT_TARGET_LINKADDR) return options.subspan(2, ETH_ALEN);
    options = options.subspan(std::min(options.size(), std::size_t{options[1]} * 8));
  }
  return {};
}

}  // namespace

ClaimListener::ClaimListener(const IpAddress& address, const LinkLayer& link)
    : address_(short_form(address)),
      socket_(address_.size() == sizeof(in_addr) ? listen_for_arp(address_, link.index)
                                                 : listen_for_advertisements(link.index)) {}

std::set<AddressBytes> ClaimListener::take() const {
  constexpr int kMaxPackets = 1000;
  std::set<AddressBytes> hosts;
  std::array<std::uint8_t, 128> buffer{};
  for (int i = 0; i < kMaxPackets; ++i) {
    const ssize_t length = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (length < 0) break;
    const auto host = claimant_in(std::span(buffer).first(static_cast<std::size_t>(length)), address_);
    if (!host.empty()) hosts.emplace(host.begin(), host.end());
  }
  return hosts;
}

}  // namespace hapair::agent
