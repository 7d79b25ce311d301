// TLS 1.3 over TCP on loopback, with OpenSSL's AES-256-GCM: the peer of port_times in tests/bench/mirror.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string_view>
#include <vector>

namespace {

constexpr const char* kUsage =
    "usage: tls_times round|stream BYTES COUNT\n"
    "  round   send BYTES each way; prints the mean round trip in us\n"
    "  stream  send 256 KiB at a time, using BYTES of both sides' memory in turn; prints bytes per second\n";
constexpr std::size_t kRecordBytes = std::size_t{256} << 10U;
constexpr std::size_t kReadAheadBytes = std::size_t{128} << 10U;  // as much as a port reads at once

void require(bool holds, const char* what) {
  if (holds) return;
  (void)std::fprintf(stderr, "tls_times: %s\n", what);
  std::exit(1);
}

// Forks. Returns one end of a TCP connection between the two processes; the child is the server.
int fork_connected(bool& server) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t length = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const int near = ::socket(AF_INET, SOCK_STREAM, 0);
  require(::bind(listener, name, length) == 0 && ::listen(listener, 1) == 0 &&
              ::getsockname(listener, name, &length) == 0 && ::connect(near, name, length) == 0,
          "cannot connect on loopback");
  const int far = ::accept(listener, nullptr, nullptr);
  const pid_t child = ::fork();
  require(far >= 0 && child >= 0, "cannot start the server");
  server = child == 0;
  ::close(server ? near : far);
  const int socket = server ? far : near;
  const int on = 1;
  require(::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "cannot set TCP_NODELAY");
  return socket;
}

void use_new_certificate(SSL_CTX* context) {
  EVP_PKEY* const key = ::EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519");
  X509* const certificate = ::X509_new();
  ::X509_gmtime_adj(::X509_getm_notBefore(certificate), 0);
  ::X509_gmtime_adj(::X509_getm_notAfter(certificate), 3600);
  require(::X509_set_pubkey(certificate, key) == 1 && ::X509_sign(certificate, key, nullptr) > 0 &&
              ::SSL_CTX_use_cert_and_key(context, certificate, key, nullptr, 1) == 1,
          "cannot make a certificate");
}

SSL* begin_tls(int socket, bool server) {
  SSL_CTX* const context = ::SSL_CTX_new(::TLS_method());
  require(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
              ::SSL_CTX_set_ciphersuites(context, "TLS_AES_256_GCM_SHA384") == 1,
          "TLS 1.3 is not available");
  SSL_CTX_set_read_ahead(context, 1);
  ::SSL_CTX_set_default_read_buffer_len(context, kReadAheadBytes);
  if (server) use_new_certificate(context);
  SSL* const tls = ::SSL_new(context);
  require(::SSL_set_fd(tls, socket) == 1 && (server ? ::SSL_accept(tls) : ::SSL_connect(tls)) == 1,
          "the handshake has failed");
  return tls;
}

void transfer(SSL* tls, bool receives, std::span<char> bytes) {
  for (std::size_t moved = 0; !bytes.empty(); bytes = bytes.subspan(moved)) {
    const int result = receives ? ::SSL_read_ex(tls, bytes.data(), bytes.size(), &moved)
                                : ::SSL_write_ex(tls, bytes.data(), bytes.size(), &moved);
    require(result == 1, "the connection has failed");
  }
}

void round_trip(SSL* tls, bool server, std::span<char> bytes) {
  transfer(tls, server, bytes);
  transfer(tls, !server, bytes);
}

}  // namespace

int main(int argc, char** argv) {
  require(argc == 4, kUsage);
  const bool streams = std::string_view(argv[1]) == "stream";
  const std::size_t bytes = std::strtoul(argv[2], nullptr, 10);
  const std::size_t count = std::strtoul(argv[3], nullptr, 10);
  require(bytes > 0 && count > 0 && (!streams || bytes % kRecordBytes == 0), kUsage);
  bool server = false;
  const int socket = fork_connected(server);
  SSL* const tls = begin_tls(socket, server);
  std::vector<char> storage(bytes, 1);
  const std::span memory(storage);
  round_trip(tls, server, memory.first(1));
  const auto began = std::chrono::steady_clock::now();
  for (std::size_t i = 0; i < count && !streams; ++i) round_trip(tls, server, memory);
  for (std::size_t i = 0; i < count && streams; ++i)
    transfer(tls, server, memory.subspan(i * kRecordBytes % bytes, kRecordBytes));
  if (streams) transfer(tls, !server, memory.first(1));
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  if (server) return 0;
  const auto times = static_cast<double>(count);
  std::printf("%.1f\n", streams ? times * kRecordBytes / seconds : seconds / times * 1e6);
  return ::wait(nullptr) > 0 ? 0 : 1;
}
