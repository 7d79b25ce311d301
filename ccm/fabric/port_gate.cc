#include "ccm/fabric/port_gate.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <string_view>

namespace hapair::ccm {
namespace {

// A request's token field, or a rejection's private data.
struct SignedNonce {
  PortNonce nonce;
  ShortMac mac;
};

constexpr std::string_view kRequest = "hapair port request 1";
constexpr std::string_view kChallenge = "hapair port challenge 1";
constexpr std::string_view kConnection = "hapair port connection 1";

Key derived(const Key& secret, std::string_view purpose, const PortNonce& nonce, const PortNonce& challenge) {
  return secret.derive(purpose, {std::as_bytes(std::span(nonce)), std::as_bytes(std::span(challenge))});
}

ShortMac proof(const Key& secret, std::string_view purpose, const PortNonce& nonce, const PortNonce& challenge) {
  return short_mac_of(derived(secret, purpose, nonce, challenge), {});
}

ShortMac answer_mac(const Key& connection, std::span<const std::byte> answer) {
  return short_mac_of(connection.derive("hapair port answer 1", {}), {answer.first(kConnectDataBytes)});
}

bool is_challenged(PortProtection protection) {
  return protection == PortProtection::challenge || protection == PortProtection::encrypted;
}

void draw(Random& random, PortNonce& nonce) { random.fill(std::as_writable_bytes(std::span(nonce))); }

}  // namespace

Random& port_random() {
  static SystemRandom random;
  return random;
}

PortAnswer::PortAnswer(const ConnectAnswer& answer, const std::optional<Key>& connection)
    : size_(connection ? bytes_.size() : kConnectDataBytes) {
  std::ranges::copy(encode(answer), bytes_.begin());
  if (!connection) return;
  const ShortMac mac = answer_mac(*connection, bytes_);
  std::memcpy(bytes_.data() + kConnectDataBytes, mac.data(), mac.size());
}

PortGate::PortGate(const PortToken& token, PortProtection protection, Random& random)
    : secret_(Key::from_bytes(token)), challenges_(is_challenged(protection)), random_(&random) {
  if (challenges_) draw(random, challenge_);
}

PortGate::Verdict PortGate::check(const PortToken& shown) const {
  if (!challenges_) return same(secret_.bytes(), shown) ? Verdict::admit : Verdict::unknown;
  const auto request = std::bit_cast<SignedNonce>(shown);
  if (same(request.mac, proof(secret_, kRequest, request.nonce, {}))) return Verdict::challenge;
  return same(request.mac, proof(secret_, kRequest, request.nonce, challenge_)) ? Verdict::admit : Verdict::unknown;
}

PortChallenge PortGate::challenge(const PortToken& shown) const {
  const PortNonce nonce = std::bit_cast<SignedNonce>(shown).nonce;
  return std::bit_cast<PortChallenge>(SignedNonce{challenge_, proof(secret_, kChallenge, nonce, challenge_)});
}

std::optional<Key> PortGate::admit(const PortToken& shown) {
  if (!challenges_) return std::nullopt;
  Key key = derived(secret_, kConnection, std::bit_cast<SignedNonce>(shown).nonce, challenge_);
  draw(*random_, challenge_);
  return key;
}

PortCaller::PortCaller(PortProtection protection, Random& random)
    : challenges_(is_challenged(protection)), random_(&random) {}

void PortCaller::begin(const PortToken& token) {
  secret_ = Key::from_bytes(token);
  challenge_.reset();
  if (challenges_) draw(*random_, nonce_);
}

ConnectRequest PortCaller::request() const {
  ConnectRequest request{.service = ConnectService::port};
  if (challenges_) {
    const ShortMac mac = proof(secret_, kRequest, nonce_, challenge_.value_or(PortNonce{}));
    request.token = std::bit_cast<PortToken>(SignedNonce{nonce_, mac});
  } else {
    std::ranges::copy(secret_.bytes(), request.token.begin());
  }
  return request;
}

bool PortCaller::take_challenge(std::span<const std::byte> rejection) {
  SignedNonce offered{};
  if (!challenges_ || challenge_ || rejection.size() < sizeof offered) return false;
  std::memcpy(&offered, rejection.data(), sizeof offered);
  if (same(offered.mac, proof(secret_, kChallenge, nonce_, offered.nonce))) challenge_ = offered.nonce;
  return challenge_.has_value();
}

bool PortCaller::trusts(std::span<const std::byte> answer) const {
  if (!challenges_) return true;
  const std::optional<Key> connection = key();
  ShortMac mac{};
  if (!connection || answer.size() < kConnectDataBytes + mac.size()) return false;
  std::memcpy(mac.data(), answer.data() + kConnectDataBytes, mac.size());
  return same(mac, answer_mac(*connection, answer));
}

std::optional<Key> PortCaller::key() const {
  if (!challenge_) return std::nullopt;
  return derived(secret_, kConnection, nonce_, *challenge_);
}

}  // namespace hapair::ccm
