#include "agent/types/files/local_request.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <algorithm>
#include <array>
#include <cstring>
#include "ccm/base/fd.h"

namespace hapair::files {
namespace {

// With SO_REUSEADDR on both sides, only a listener causes EADDRINUSE, and the server's own bind is not disturbed.
int bind_error(const auto& address, int family) {
  const Fd socket(::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
}

}  // namespace

std::optional<std::string> ask_local_port(std::uint16_t port, const std::string& request, int timeout_ms) {
  constexpr std::size_t kAnswerBytes = 1024;
  const Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0)
    return "";
  if (pollfd readable{socket.get(), POLLIN, 0}; ::poll(&readable, 1, timeout_ms) == 0) return std::nullopt;
  std::string answer(kAnswerBytes, '\0');
  answer.resize(static_cast<std::size_t>(std::max<ssize_t>(::recv(socket.get(), answer.data(), answer.size(), 0), 0)));
  return answer;
}

bool listens_locally(std::uint16_t port) {
  return bind_error(sockaddr_in{AF_INET, htons(port), {}, {}}, AF_INET) == EADDRINUSE ||
         bind_error(sockaddr_in6{AF_INET6, htons(port), 0, {}, 0}, AF_INET6) == EADDRINUSE;
}

// The bind also fails if the address has just been removed. Link-local addresses appear by themselves.
std::string address_without_listener(std::uint16_t port) {
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return {};
  std::array<char, INET6_ADDRSTRLEN> text{};
  for (const ifaddrs* entry = list; entry != nullptr && text.front() == '\0'; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || (entry->ifa_flags & IFF_LOOPBACK) != 0) continue;
    if (entry->ifa_addr->sa_family == AF_INET) {
      sockaddr_in address{};
      std::memcpy(&address, entry->ifa_addr, sizeof address);
      address.sin_port = htons(port);
      if (bind_error(address, AF_INET) == 0) ::inet_ntop(AF_INET, &address.sin_addr, text.data(), text.size());
    } else if (entry->ifa_addr->sa_family == AF_INET6) {
      sockaddr_in6 address{};
      std::memcpy(&address, entry->ifa_addr, sizeof address);
      address.sin6_port = htons(port);
      if (address.sin6_scope_id == 0 && bind_error(address, AF_INET6) == 0)
        ::inet_ntop(AF_INET6, &address.sin6_addr, text.data(), text.size());
    }
  }
  ::freeifaddrs(list);
  return text.data();
}

}  // namespace hapair::files
