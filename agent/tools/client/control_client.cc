#include "agent/tools/client/control_client.h"

#include <google/protobuf/stubs/logging.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <array>
#include <cerrno>

#include "ccm/base/unix_socket.h"

namespace hapair::cli {
namespace {

using control::v1::Error;
using control::v1::Reply;

Failure not_running(const std::string& path) {
  return {Exit::not_running, "hapaird is not running on this node (no answer at " + path +
                                 "). Unless it is just starting, start it with systemctl start hapaird, or see why it "
                                 "stopped: journalctl -u hapaird -n 50"};
}

Failure closed_by_agent(const std::string& path) {
  return {Exit::not_running, "hapaird closed the connection at " + path +
                                 " without answering; it may have stopped or restarted. Run: hapair status"};
}

Failure failure_of(const Error& error) {
  const bool rights = error.code() == Error::NOT_PERMITTED;
  return {Exit::failed, (rights ? "not permitted: " : "") + error.text(), error.code() == Error::PROTOCOL};
}

Failure hangs(const std::string& path, Duration wait_limit) {
  return {Exit::failed,
          "hapaird at " + path + " accepted the connection but did not answer within " +
              std::to_string(wait_limit / std::chrono::seconds(1)) +
              " s. It is starting, overloaded or hung; systemd's watchdog restarts a hung one. Try again, or run: "
              "journalctl -u hapaird -n 50"};
}

}  // namespace

std::expected<ControlClient, Failure> ControlClient::connect(const std::string& path, Duration wait_limit) {
  if (path.size() > kMaxSocketPath) {
    return std::unexpected(Failure{Exit::usage, "the socket path " + path + " is too long"});
  }
  Fd fd = unix_socket(SOCK_STREAM);
  if (!fd.valid()) return std::unexpected(Failure{Exit::failed, errno_text("cannot create a socket")});
  // This also limits connect(), which would block forever on the full queue of a hung hapaird.
  const timeval limit{.tv_sec = wait_limit / std::chrono::seconds(1), .tv_usec = 0};
  ::setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (!connect_unix(fd, path)) {
    if (errno == EAGAIN) return std::unexpected(hangs(path, wait_limit));
    if (errno == ENOENT || errno == ECONNREFUSED) return std::unexpected(not_running(path));
    if (errno == EACCES) {
      const char* group = path.ends_with("/alerts.sock") ? "haclient" : "hapair (or hapair-view for read-only access)";
      return std::unexpected(Failure{
          Exit::failed, "not permitted to open " + path + ": run this as root or as a member of the group " + group});
    }
    return std::unexpected(Failure{Exit::failed, errno_text("cannot connect to hapaird at " + path)});
  }
  return ControlClient(std::move(fd), path, wait_limit);
}

std::expected<Reply, Failure> ControlClient::ask(control::v1::Request request) {
  if (const google::protobuf::LogSilencer quiet; !control::v1::Request().ParseFromString(request.SerializeAsString()))
    return std::unexpected(Failure{Exit::usage, "an argument is not UTF-8; set the terminal or the script to UTF-8"});
  send(std::move(request));
  return receive(false);
}

void ControlClient::send(control::v1::Request request) {
  request.set_protocol(control::kControlProtocol);
  const std::string bytes = control::framed(request);
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    const ssize_t n = ::send(fd_.get(), bytes.data() + sent, bytes.size() - sent, MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    // Ignore a failed send. If hapaird closed the connection, it sent an error first, which the next read returns.
    if (n < 0) break;
    sent += static_cast<std::size_t>(n);
  }
}

std::expected<std::optional<Reply>, Failure> ControlClient::next_whole() {
  const auto message = reader_.next();
  if (message && !*message) return std::nullopt;
  Reply reply;
  if (!message || !reply.ParseFromString(**message)) {
    return std::unexpected(Failure{Exit::failed, "the program at " + path_ + " is not a compatible hapaird"});
  }
  if (reply.has_error()) return std::unexpected(failure_of(reply.error()));
  return reply;
}

std::expected<std::optional<Reply>, Failure> ControlClient::take() {
  std::array<char, 65536> bytes;
  while (true) {
    auto reply = next_whole();
    if (!reply || *reply) return reply;
    const ssize_t n = ::recv(fd_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EAGAIN) return std::nullopt;
    if (n <= 0) return std::unexpected(closed_by_agent(path_));
    reader_.add({bytes.data(), static_cast<std::size_t>(n)});
  }
}

std::expected<Reply, Failure> ControlClient::receive(bool without_end) {
  std::array<char, 65536> bytes;
  while (true) {
    auto reply = next_whole();
    if (!reply) return std::unexpected(reply.error());
    if (*reply) return std::move(**reply);
    pollfd waiting{fd_.get(), POLLIN, 0};
    const int ready =
        ::poll(&waiting, 1, without_end ? -1 : static_cast<int>(wait_limit_ / std::chrono::milliseconds(1)));
    if (ready < 0 && errno == EINTR) continue;
    if (ready == 0) return std::unexpected(hangs(path_, wait_limit_));
    const ssize_t n = ::recv(fd_.get(), bytes.data(), bytes.size(), 0);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return std::unexpected(closed_by_agent(path_));
    reader_.add({bytes.data(), static_cast<std::size_t>(n)});
  }
}

std::expected<control::v1::RecordEntry, Failure> ControlClient::next_followed() {
  while (true) {
    const auto reply = receive(true);
    if (!reply) return std::unexpected(reply.error());
    if (reply->has_followed()) return reply->followed();
  }
}

}  // namespace hapair::cli
