#include "agent/types/files/local_request.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <algorithm>
#include "ccm/base/fd.h"

namespace hapair::files {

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

// With SO_REUSEADDR on both sides, only a listener makes the bind fail, and the server's own bind is not disturbed.
bool listens_locally(std::uint16_t port) {
  const auto is_taken = [](const auto& address, int family) {
    const Fd socket(::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const int on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    return ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
           errno == EADDRINUSE;
  };
  return is_taken(sockaddr_in{AF_INET, htons(port), {}, {}}, AF_INET) ||
         is_taken(sockaddr_in6{AF_INET6, htons(port), 0, {}, 0}, AF_INET6);
}

}  // namespace hapair::files
