// One browser's connection, with TLS if a certificate is configured. No call blocks beyond its deadline.
#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::dashboard {

struct TlsFree {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL* session) const { SSL_free(session); }
};
using TlsContext = std::unique_ptr<SSL_CTX, TlsFree>;
// The error is a sentence that names the file.
std::expected<TlsContext, std::string> load_certificate(const std::string& certificate, const std::string& key);

class Wire {
 public:
  Wire(Fd fd, SSL_CTX* tls);  // a null `tls` means plain TCP

  // Performs the TLS handshake, if any.
  bool greet(Instant deadline);
  // Returns 0 after a close, an error or the deadline.
  std::size_t read(std::span<char> into, Instant deadline);
  bool write(std::string_view bytes, Instant deadline);
  // Writes without blocking, and returns the byte count; empty if the connection has ended. The next call must begin
  // with the unsent bytes.
  std::optional<std::size_t> write_some(std::string_view bytes);
  // Discards input. Returns false if the connection has ended.
  bool drain();
  // Shuts down the sending side and drains briefly. Closing with unread input would reset the connection and lose the
  // answer.
  void finish(Instant deadline);

  [[nodiscard]] int fd() const { return fd_.get(); }
  [[nodiscard]] bool wants_to_write() const { return wants_ == Wants::writable; }

 private:
  // What the last call was waiting for. `nothing` means that the connection has ended.
  enum class Wants { readable, writable, nothing };
  bool wait(Instant deadline) const;
  std::optional<std::size_t> read_some(std::span<char> into);
  void note_tls(int result);

  Fd fd_;
  std::unique_ptr<SSL, TlsFree> tls_;
  Wants wants_ = Wants::readable;
};

}  // namespace hapair::dashboard
