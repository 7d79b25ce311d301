#include "agent/types/address/announce.h"

#include <arpa/inet.h>
#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t length = 0;
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
};

SocketAddress socket_address(const IpAddress& address, int interface) {
  SocketAddress result;
  const auto keep = [&result](const auto& typed) {
    std::memcpy(&result.storage, &typed, sizeof typed);
    result.length = sizeof typed;
  };
  if (const AddressBytes bytes = short_form(address); bytes.size() == sizeof(in_addr)) {
    sockaddr_in ipv4{AF_INET, 0, {}, {}};
    std::memcpy(&ipv4.sin_addr, bytes.data(), sizeof(in_addr));
    keep(ipv4);
  } else {
    keep(sockaddr_in6{AF_INET6, 0, 0, std::bit_cast<in6_addr>(address), static_cast<std::uint32_t>(interface)});
  }
  return result;
}

// Returns an invalid descriptor unless the address is on this node.
Fd raw_socket(const IpAddress& address, int interface, int protocol) {
  const SocketAddress source = socket_address(address, interface);
  Fd socket(::socket(source.storage.ss_family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
  return ::bind(socket.get(), source.get(), source.length) == 0 ? std::move(socket) : Fd();
}

void set_option(const Fd& socket, int level, int name, int value) {
  ::setsockopt(socket.get(), level, name, &value, sizeof value);
}

void append(AddressBytes& packet, const AddressBytes& more) { std::ranges::copy(more, std::back_inserter(packet)); }

void send_arp(const AddressBytes& sender, const AddressBytes& target, const LinkLayer& link) {
  const auto length = static_cast<std::uint8_t>(link.address.size());
  const auto header = std::bit_cast<std::array<std::uint8_t, sizeof(arphdr)>>(
      arphdr{htons(link.type), htons(ETHERTYPE_IP), length, sizeof(in_addr), htons(ARPOP_REQUEST)});
  AddressBytes packet(header.begin(), header.end());
  for (const AddressBytes& field : {link.address, sender, AddressBytes(length), target}) append(packet, field);
  // Use a sockaddr_storage, because an InfiniBand address does not fit in sll_addr.
  const sockaddr_ll head{AF_PACKET, htons(ETHERTYPE_ARP), link.index, 0, 0, length, {}};
  SocketAddress to{.length = sizeof(sockaddr_storage)};
  std::memcpy(&to.storage, &head, sizeof head);
  std::ranges::copy(link.broadcast, reinterpret_cast<std::uint8_t*>(&to.storage) + offsetof(sockaddr_ll, sll_addr));
  const Fd socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  ::sendto(socket.get(), packet.data(), packet.size(), 0, to.get(), to.length);
}

AddressBytes discovery_packet(AddressBytes packet, const IpAddress& target, std::uint8_t option,
                              const LinkLayer& link) {
  append(packet, short_form(target));
  // The option is a multiple of 8 bytes, and InfiniBand pads it in front (RFC 4391).
  const std::size_t units = (2 + link.address.size() + 7) / 8;
  append(packet, {option, static_cast<std::uint8_t>(units)});
  append(packet, AddressBytes(units * 8 - 2 - link.address.size()));
  append(packet, link.address);
  return packet;
}

void send_multicast(const Fd& socket, const AddressBytes& packet, const IpAddress& group, const LinkLayer& link) {
  set_option(socket, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255);
  set_option(socket, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0);
  const SocketAddress to = socket_address(group, link.index);
  ::sendto(socket.get(), packet.data(), packet.size(), 0, to.get(), to.length);
}

void send_advertisement(const IpAddress& address, const LinkLayer& link) {
  constexpr IpAddress kAllNodes{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
  constexpr std::uint8_t kOverride = 0x20;
  send_multicast(
      raw_socket(address, link.index, IPPROTO_ICMPV6),
      discovery_packet({ND_NEIGHBOR_ADVERT, 0, 0, 0, kOverride, 0, 0, 0}, address, ND_OPT_TARGET_LINKADDR, link),
      kAllNodes, link);
}

void send_solicitation(const IpAddress& address, const LinkLayer& link) {
  const IpAddress group{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, address[13], address[14], address[15]};
  send_multicast(Fd(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6)),
                 discovery_packet({ND_NEIGHBOR_SOLICIT, 0, 0, 0, 0, 0, 0, 0}, address, ND_OPT_SOURCE_LINKADDR, link),
                 group, link);
}

// RFC 9293, 3.1. The IPv4 and IPv6 pseudo-headers contribute the same fields to the sum.
std::uint16_t tcp_checksum_be(const Connection& connection, const tcphdr& header) {
  AddressBytes bytes = short_form(connection.server);
  append(bytes, short_form(connection.client));
  append(bytes, {0, IPPROTO_TCP, 0, sizeof header});
  std::ranges::copy(std::bit_cast<std::array<std::uint8_t, sizeof header>>(header), std::back_inserter(bytes));
  std::uint32_t sum = 0;
  for (std::size_t i = 0; i < bytes.size(); i += 2) sum += std::uint32_t{bytes[i]} << 8U | bytes[i + 1];
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16U);
  return htons(static_cast<std::uint16_t>(~sum));
}

}  // namespace

void announce(const IpAddress& address, const LinkLayer& link) {
  if (link.address.empty() || link.broadcast.size() != link.address.size()) return;
  if (const AddressBytes bytes = short_form(address); bytes.size() == sizeof(in_addr))
    return send_arp(bytes, bytes, link);
  send_advertisement(address, link);
}

void solicit(const IpAddress& address, const LinkLayer& link) {
  if (link.address.empty() || link.broadcast.size() != link.address.size()) return;
  if (const AddressBytes bytes = short_form(address); bytes.size() == sizeof(in_addr))
    return send_arp(AddressBytes(sizeof(in_addr)), bytes, link);
  send_solicitation(address, link);
}

void tickle(const IpAddress& address, const LinkLayer& link, std::span<const Connection> connections) {
  // The packets wait in the buffer until their clients' link addresses are known.
  constexpr int kBufferBytes = 64 << 20;
  const Fd socket = raw_socket(address, link.index, IPPROTO_TCP);
  set_option(socket, SOL_SOCKET, SO_SNDBUFFORCE, kBufferBytes);
  // Linux's connection tracking calls a packet invalid if a number is ahead of the connection's, but not if both are
  // behind. One of these four pairs is behind in both.
  constexpr std::uint32_t kHalf = 1U << 31U;
  constexpr std::array<std::pair<std::uint32_t, std::uint32_t>, 4> kNumbers{
      {{0, 0}, {0, kHalf}, {kHalf, 0}, {kHalf, kHalf}}};
  for (const auto& [sequence, acknowledged] : kNumbers) {
    for (const Connection& connection : connections) {
      tcphdr header{};
      header.th_seq = htonl(sequence);
      header.th_ack = htonl(acknowledged);
      header.th_sport = connection.server_port_be;
      header.th_dport = connection.client_port_be;
      header.th_off = sizeof header / 4;
      header.th_flags = TH_ACK;
      header.th_win = htons(1024);
      header.th_sum = tcp_checksum_be(connection, header);
      const SocketAddress to = socket_address(connection.client, link.index);
      ::sendto(socket.get(), &header, sizeof header, 0, to.get(), to.length);
    }
  }
}

}  // namespace hapair::agent
