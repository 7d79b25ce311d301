#include "ccm/container/watchdog_service.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <span>
#include <utility>

#include "ccm/base/log_line.h"
#include "ccm/base/unix_socket.h"

namespace hapair::ccm {
namespace {

using Message = ContainerWatchdogMessage;

constexpr int kBacklog = 8;
constexpr int kPacketsATurn = 64;  // bounds a flood, so that the deadline is still checked

bool answer(const Fd& socket, const ContainerWatchdogPacket& packet) {
  return ::send(socket.get(), &packet, sizeof packet, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof packet;
}

// A process outside this PID namespace has PID 0 here.
bool is_inside(const Fd& peer) {
  ucred who{};
  socklen_t size = sizeof who;
  return ::getsockopt(peer.get(), SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 && who.pid > 0;
}

// Why `path` cannot be used. Empty if the path is free or is a stale socket.
std::string path_obstacle(const std::string& path) {
  struct stat st{};
  if (::lstat(path.c_str(), &st) != 0) return "";
  if (!S_ISSOCK(st.st_mode)) return path + ": exists and is not a socket; it was left unchanged";
  const Fd socket = unix_socket(SOCK_SEQPACKET | SOCK_NONBLOCK);
  if (!connect_unix(socket, path) && errno == ECONNREFUSED) return "";
  return path + ": is already in use, possibly by another container; choose another path with --watchdog";
}

}  // namespace

std::expected<WatchdogService, std::string> WatchdogService::open(const std::string& path, bool nowayout,
                                                                  const Clock& clock) {
  if (path.size() > kMaxSocketPath) {
    return std::unexpected(path + ": too long for a Unix socket, whose limit is " + std::to_string(kMaxSocketPath) +
                           " bytes");
  }
  if (std::string why = path_obstacle(path); !why.empty()) return std::unexpected(std::move(why));
  auto socket = listen_privately(path, kBacklog);
  if (!socket) return std::unexpected(socket.error());
  return WatchdogService(std::move(*socket), nowayout, clock);
}

WatchdogService::WatchdogService(Fd listener, bool nowayout, const Clock& clock)
    : listener_(std::move(listener)), timer_(nowayout), clock_(&clock), console_(ConsoleLog::of(STDERR_FILENO)) {}

bool WatchdogService::turn() {
  if (!read_holder()) return false;
  return accept_next();
}

bool WatchdogService::read_holder() {
  std::array<std::byte, sizeof(ContainerWatchdogPacket) + 1> bytes{};
  for (int i = 0; i < kPacketsATurn && holder_.valid(); ++i) {
    const ssize_t got = ::recv(holder_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return true;
    // The kernel reports this first if the holder has left an answer unread. Its last packets are still queued.
    if (got < 0 && errno == ECONNRESET) continue;
    // After a close or an error, the timer keeps running.
    if (got <= 0) {
      holder_.reset();
      return true;
    }
    const auto packet = container_watchdog_packet(std::span(bytes).first(static_cast<std::size_t>(got)));
    if (packet && take(*packet)) continue;
    log_once(garbage_logged_, "disconnected a process that sent an invalid packet to the watchdog");
    holder_.reset();
  }
  return !holder_.valid();
}

bool WatchdogService::take(const ContainerWatchdogPacket& packet) {
  switch (static_cast<Message>(packet.message)) {
    case Message::hold:
      hold(packet);
      return true;
    case Message::feed:
      timer_.feed(instant_of_ns(packet.at_ns), clock_->now());
      (void)answer(holder_, container_watchdog_packet(Message::fed, instant_of_ns(packet.at_ns)));
      return true;
    case Message::stop:
      timer_.stop(clock_->now());
      return true;
    case Message::held:
    case Message::refused:
    case Message::fed:
      return false;
  }
  return false;
}

// A failed answer is ignored: a client that has already left may have queued a stop request, which must be read.
void WatchdogService::hold(const ContainerWatchdogPacket& wish) {
  const std::uint32_t timeout_ms = std::clamp(wish.timeout_ms, kShortestContainerTimeoutMs, kLongestContainerTimeoutMs);
  timer_.start(std::chrono::milliseconds(timeout_ms), instant_of_ns(wish.at_ns), clock_->now());
  ContainerWatchdogPacket held = container_watchdog_packet(Message::held);
  held.timeout_ms = timeout_ms;
  held.cannot_stop = timer_.can_stop() ? 0 : 1;
  (void)answer(holder_, held);
}

bool WatchdogService::accept_next() {
  for (int i = 0; i < kBacklog; ++i) {
    Fd next(::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!next.valid()) return true;
    if (!is_inside(next)) {
      refuse(next, EPERM);
      log_once(outsider_logged_,
               "refused the watchdog to a process outside this container's PID namespace; ccmd must run inside the "
               "container");
      continue;
    }
    if (holder_.valid()) {
      refuse(next, EBUSY);
      continue;
    }
    holder_ = std::move(next);
    if (!read_holder()) return false;
  }
  return false;
}

void WatchdogService::refuse(const Fd& socket, int error) {
  ContainerWatchdogPacket refused = container_watchdog_packet(Message::refused);
  refused.error = error;
  (void)answer(socket, refused);
}

void WatchdogService::log_once(bool& told, std::string_view text) {
  if (std::exchange(told, true)) return;
  console_.say(4, "hapair-node-init: " + std::string(text));
}

}  // namespace hapair::ccm
