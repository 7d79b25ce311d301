#include "agent/tools/dashboard/wire.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>

namespace hapair::dashboard {
namespace {

constexpr std::size_t kMostToDrain = 256U << 10;

int length_of(std::size_t size) { return static_cast<int>(std::min<std::size_t>(size, INT_MAX)); }

}  // namespace

std::expected<TlsContext, std::string> load_certificate(const std::string& certificate, const std::string& key) {
  const auto refused = [](const std::string& file, const char* what) {
    const char* reason = ERR_reason_error_string(ERR_get_error());
    return std::unexpected(file + ": " + what + (reason == nullptr ? "" : " (" + std::string(reason) + ")"));
  };
  ERR_clear_error();
  TlsContext context(SSL_CTX_new(TLS_server_method()));
  if (!context || SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) != 1) return refused("TLS", "no memory");
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  if (SSL_CTX_use_certificate_chain_file(context.get(), certificate.c_str()) != 1) {
    return refused(certificate, "not a readable PEM certificate");
  }
  if (SSL_CTX_use_PrivateKey_file(context.get(), key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return refused(key, "not a readable PEM key, or it does not match the certificate");
  }
  return context;
}

Wire::Wire(Fd fd, SSL_CTX* tls) : fd_(std::move(fd)) {
  ::fcntl(fd_.get(), F_SETFL, ::fcntl(fd_.get(), F_GETFL) | O_NONBLOCK);
  const int on = 1;
  ::setsockopt(fd_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (tls == nullptr) return;
  tls_.reset(SSL_new(tls));
  if (!tls_ || SSL_set_fd(tls_.get(), fd_.get()) != 1) wants_ = Wants::nothing;
}

bool Wire::wait(Instant deadline) const {
  if (wants_ == Wants::nothing) return false;
  pollfd waiting{fd_.get(), static_cast<short>(wants_ == Wants::writable ? POLLOUT : POLLIN), 0};
  while (true) {
    const Duration left = deadline - SystemClock().now();
    if (left <= Duration::zero()) return false;
    const int ready = ::poll(&waiting, 1, static_cast<int>(left / std::chrono::milliseconds(1)) + 1);
    if (ready > 0) return true;
    if (ready < 0 && errno != EINTR) return false;
  }
}

void Wire::note_tls(int result) {
  switch (SSL_get_error(tls_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      wants_ = Wants::readable;
      break;
    case SSL_ERROR_WANT_WRITE:
      wants_ = Wants::writable;
      break;
    default:
      wants_ = Wants::nothing;
  }
  ERR_clear_error();  // the error queue is per thread, so the next connection would see this error
}

bool Wire::greet(Instant deadline) {
  if (!tls_) return true;
  while (true) {
    const int result = SSL_accept(tls_.get());
    if (result == 1) return true;
    note_tls(result);
    if (!wait(deadline)) return false;
  }
}

// Empty if no byte is available or the connection has ended; see wants_.
std::optional<std::size_t> Wire::read_some(std::span<char> into) {
  if (wants_ == Wants::nothing) return std::nullopt;
  if (tls_) {
    const int n = SSL_read(tls_.get(), into.data(), length_of(into.size()));
    if (n > 0) return static_cast<std::size_t>(n);
    note_tls(n);
    return std::nullopt;
  }
  const ssize_t n = ::recv(fd_.get(), into.data(), into.size(), 0);
  if (n > 0) return static_cast<std::size_t>(n);
  wants_ = n < 0 && (errno == EAGAIN || errno == EINTR) ? Wants::readable : Wants::nothing;
  return std::nullopt;
}

std::size_t Wire::read(std::span<char> into, Instant deadline) {
  while (true) {
    if (const auto n = read_some(into)) return *n;
    if (!wait(deadline)) return 0;
  }
}

std::optional<std::size_t> Wire::write_some(std::string_view bytes) {
  if (wants_ == Wants::nothing) return std::nullopt;
  std::size_t sent = 0;
  while (sent < bytes.size()) {
    const std::string_view rest = bytes.substr(sent);
    if (tls_) {
      const int n = SSL_write(tls_.get(), rest.data(), length_of(rest.size()));
      if (n <= 0) note_tls(n);
      if (n <= 0) break;
      sent += static_cast<std::size_t>(n);
      continue;
    }
    const ssize_t n = ::send(fd_.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) wants_ = errno == EAGAIN ? Wants::writable : Wants::nothing;
    if (n < 0) break;
    sent += static_cast<std::size_t>(n);
  }
  if (wants_ == Wants::nothing) return std::nullopt;
  if (sent == bytes.size()) wants_ = Wants::readable;
  return sent;
}

bool Wire::write(std::string_view bytes, Instant deadline) {
  while (true) {
    const auto sent = write_some(bytes);
    if (!sent) return false;
    bytes.remove_prefix(*sent);
    if (bytes.empty()) return true;
    if (!wait(deadline)) return false;
  }
}

bool Wire::drain() {
  const Wants before = wants_;
  std::array<char, 4096> ignored;
  std::size_t seen = 0;
  while (seen < kMostToDrain) {
    const auto n = read_some(ignored);
    if (!n) break;
    seen += *n;
  }
  if (wants_ == Wants::nothing) return false;
  if (before == Wants::writable) wants_ = before;
  return true;
}

void Wire::finish(Instant deadline) {
  if (tls_ && wants_ != Wants::nothing) note_tls(SSL_shutdown(tls_.get()));
  ::shutdown(fd_.get(), SHUT_WR);
  std::array<char, 4096> ignored;
  std::size_t seen = 0;
  // Read from the socket directly, without TLS, because the data is discarded.
  while (seen < kMostToDrain) {
    const ssize_t n = ::recv(fd_.get(), ignored.data(), ignored.size(), 0);
    if (n > 0) {
      seen += static_cast<std::size_t>(n);
      continue;
    }
    if (n == 0 || (errno != EAGAIN && errno != EINTR)) return;
    wants_ = Wants::readable;
    if (!wait(deadline)) return;
  }
}

}  // namespace hapair::dashboard
