// Admission to a port, for the fabrics that cross a network. PortGate is the end that exposes memory, and PortCaller
// the end that connects. With PortProtection::token, the request shows the token. Otherwise the token is a secret that
// is never sent:
//
//   1. request    nonce, MAC(nonce, zero)          The gate finds the port, and changes nothing.
//   2. rejection  challenge, MAC(nonce, challenge)
//   3. request    nonce, MAC(nonce, challenge)     The gate admits it, and draws a new challenge.
//   4. answer     ConnectAnswer, and its MAC under the connection's key
//
// Invariant: no two connections have the same key, even if their requests or answers are replayed.
//   1. The key derives from the token, the nonce and the challenge.
//   2. The caller draws a nonce for each attempt, and the gate admits one connection for each challenge.
//   3. Both come from the kernel's random source, so a restart or a fork does not repeat them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "ccm/base/random.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

using PortNonce = std::array<std::uint8_t, 16>;
using PortChallenge = std::array<std::byte, sizeof(PortNonce) + kShortMacBytes>;

// The private data of an answer. It has a MAC if the connection has a key.
class PortAnswer {
 public:
  PortAnswer(const ConnectAnswer& answer, const std::optional<Key>& connection);
  [[nodiscard]] std::span<const std::byte> bytes() const { return std::span(bytes_).first(size_); }

 private:
  std::array<std::byte, kConnectDataBytes + kShortMacBytes> bytes_{};
  std::size_t size_;
};

// The default source of nonces and challenges.
Random& port_random();

class PortGate {
 public:
  enum class Verdict : std::uint8_t { unknown, challenge, admit };

  PortGate(const PortToken& token, PortProtection protection, Random& random = port_random());

  // `shown` is the untrusted token field of a request.
  [[nodiscard]] Verdict check(const PortToken& shown) const;
  // The private data with which to reject a request whose verdict is `challenge`.
  [[nodiscard]] PortChallenge challenge(const PortToken& shown) const;
  // For the verdict `admit`. Returns the connection's key, unless the token itself was shown.
  std::optional<Key> admit(const PortToken& shown);

 private:
  Key secret_;
  bool challenges_;
  Random* random_;
  PortNonce challenge_{};
};

class PortCaller {
 public:
  explicit PortCaller(PortProtection protection, Random& random = port_random());

  // Begins an attempt.
  void begin(const PortToken& token);
  [[nodiscard]] ConnectRequest request() const;
  // Takes a rejection's untrusted private data. True if it is this attempt's first challenge: send request() again.
  bool take_challenge(std::span<const std::byte> rejection);
  // False unless the untrusted private data comes from the gate that admitted this attempt.
  [[nodiscard]] bool trusts(std::span<const std::byte> answer) const;
  // The connection's key, once a challenge was taken.
  [[nodiscard]] std::optional<Key> key() const;

 private:
  Key secret_;
  bool challenges_;
  Random* random_;
  PortNonce nonce_{};
  std::optional<PortNonce> challenge_;
};

// The end that a request is for, and its gate's verdict.
template <class End>
struct PortAdmission {
  End* end = nullptr;
  PortGate::Verdict verdict = PortGate::Verdict::unknown;
};
template <class End, std::size_t N>
PortAdmission<End> find_admission(const std::array<std::unique_ptr<End>, N>& ends, const ConnectRequest& request) {
  if (request.service != ConnectService::port) return {};
  for (const auto& end : ends) {
    if (!end || end->removed()) continue;
    const PortGate::Verdict verdict = end->gate().check(request.token);
    if (verdict != PortGate::Verdict::unknown) return {end.get(), verdict};
  }
  return {};
}

}  // namespace hapair::ccm
