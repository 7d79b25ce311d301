#include "agent/types/address/socket_table.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstring>
#include <functional>

#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

// The client of a connection in these states may still wait for data.
constexpr std::uint32_t kOpenStates =
    1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT | 1U << TCP_FIN_WAIT1 | 1U << TCP_LAST_ACK | 1U << TCP_CLOSING;

Fd diag_socket() { return Fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)); }

bool send_diag(const Fd& socket, std::uint16_t type, std::uint16_t flags, std::uint8_t family,
               const inet_diag_sockid& id) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 request;
  } const message{{sizeof message, type, flags, 0, 0}, {family, IPPROTO_TCP, 0, 0, kOpenStates, id}};
  return ::send(socket.get(), &message, sizeof message, 0) > 0;
}

// The messages are read in place, because libnl would copy each one.
bool dump_family(std::uint8_t family, const std::function<void(const inet_diag_msg&)>& take) {
  const Fd socket = diag_socket();
  if (!send_diag(socket, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, family, {})) return false;
  std::vector<char> buffer(std::size_t{32} << 10U);
  while (true) {
    const ssize_t length = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (length <= 0) return false;
    for (std::size_t at = 0; at < static_cast<std::size_t>(length);) {
      nlmsghdr header{};
      std::memcpy(&header, &buffer[at], sizeof header);
      if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY) return header.nlmsg_type == NLMSG_DONE;
      inet_diag_msg entry{};
      std::memcpy(&entry, &buffer[at + sizeof header], sizeof entry);
      take(entry);
      at += NLMSG_ALIGN(header.nlmsg_len);
    }
  }
}

Connection connection_of(const inet_diag_msg& entry) {
  const auto address = [&entry](const void* words) {
    const auto* bytes = static_cast<const std::uint8_t*>(words);
    return ip_of({bytes, bytes + (entry.idiag_family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr))});
  };
  return {address(entry.id.idiag_src), address(entry.id.idiag_dst), entry.id.idiag_sport, entry.id.idiag_dport};
}

// An IPv6 socket can have IPv4 clients too.
bool dump_sockets(const std::function<void(const inet_diag_msg&)>& take) {
  const bool ipv4 = dump_family(AF_INET, take);
  return dump_family(AF_INET6, take) || ipv4;
}

}  // namespace

std::optional<ConnectionLists> list_connections(const std::set<IpAddress>& addresses) {
  ConnectionLists lists;
  for (const IpAddress& address : addresses) lists.try_emplace(address);
  std::size_t count = 0;
  const bool dumped = dump_sockets([&](const inet_diag_msg& entry) {
    const Connection connection = connection_of(entry);
    const auto list = lists.find(connection.server);
    if (list != lists.end() && count++ < kMaxConnections) list->second.push_back(connection);
  });
  return dumped ? std::optional(std::move(lists)) : std::nullopt;
}

void drop_connections(const IpAddress& address) {
  std::vector<inet_diag_msg> found;
  dump_sockets([&](const inet_diag_msg& entry) {
    if (connection_of(entry).server == address) found.push_back(entry);
  });
  const Fd socket = diag_socket();
  for (const inet_diag_msg& entry : found) send_diag(socket, SOCK_DESTROY, NLM_F_REQUEST, entry.idiag_family, entry.id);
}

}  // namespace hapair::agent
