#include "ccm/base/unix_socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>

namespace hapair {

namespace {

static_assert(kMaxSocketPath + 1 == sizeof(sockaddr_un::sun_path));

bool call_with_address(int (*call)(int, const sockaddr*, socklen_t), const Fd& socket, const std::string& path) {
  if (path.size() > kMaxSocketPath) {
    errno = ENAMETOOLONG;
    return false;
  }
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, path.size());
  return call(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

}  // namespace

Fd unix_socket(int type) { return Fd(::socket(AF_UNIX, type | SOCK_CLOEXEC, 0)); }

bool connect_unix(const Fd& socket, const std::string& path) { return call_with_address(::connect, socket, path); }

bool bind_unix(const Fd& socket, const std::string& path) { return call_with_address(::bind, socket, path); }

std::expected<Fd, std::string> listen_privately(const std::string& path, int backlog) {
  Fd socket = unix_socket(SOCK_SEQPACKET | SOCK_NONBLOCK);
  if (!socket.valid()) return std::unexpected(errno_text("socket"));
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return std::unexpected(errno_text(path));
  // The mode is set before bind(), so that the file never has wider permissions.
  if (::fchmod(socket.get(), 0600) != 0 || !bind_unix(socket, path) || ::listen(socket.get(), backlog) != 0)
    return std::unexpected(errno_text(path));
  return socket;
}

bool hung_up(int socket) {
  pollfd state{socket, POLLRDHUP, 0};
  return socket < 0 || ::poll(&state, 1, 0) > 0;
}

}  // namespace hapair
