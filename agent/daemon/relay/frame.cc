#include "agent/daemon/relay/frame.h"

#include <sodium.h>

#include <cstring>
#include <span>

namespace hapair::agent {
namespace {

constexpr std::uint64_t kRelayMagic = 0x59414c4552504148;  // "HAPRELAY"
constexpr std::uint16_t kEncryptedVersion = 2;

struct HeaderLayout {
  std::uint64_t magic;
  std::uint16_t version;
  std::uint16_t kind;
  std::uint32_t payload_bytes;
  std::uint64_t sequence;
  std::uint64_t ticket;
};
static_assert(sizeof(HeaderLayout) + ccm::kMacBytes == kRelayOverheadBytes);
static_assert(sizeof(RelaySalt) + crypto_aead_xchacha20poly1305_ietf_ABYTES == ccm::kMacBytes);

struct CipherInputs {
  struct {
    RelayRunIds run_ids;
    HeaderLayout header;
  } data;
  struct {
    RelaySalt salt;
    std::uint64_t sequence;
  } nonce;
};
static_assert(sizeof(CipherInputs::data) == 48 &&
              sizeof(CipherInputs::nonce) == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES);

const unsigned char* raw(const void* bytes) { return static_cast<const unsigned char*>(bytes); }

HeaderLayout header_of(const RelayFrame& frame) {
  return {kRelayMagic,
          kEncryptedVersion,
          static_cast<std::uint16_t>(frame.kind),
          static_cast<std::uint32_t>(frame.payload.size()),
          frame.sequence,
          frame.ticket};
}

bool decrypt(std::string_view bytes, CipherInputs inputs, const ccm::Key& key, std::string& payload) {
  std::memcpy(inputs.nonce.salt.data(), bytes.data() + sizeof(HeaderLayout), sizeof(RelaySalt));
  bytes.remove_prefix(sizeof(HeaderLayout) + sizeof(RelaySalt));
  payload.resize(inputs.data.header.payload_bytes);
  return ::crypto_aead_xchacha20poly1305_ietf_decrypt(
             reinterpret_cast<unsigned char*>(payload.data()), nullptr, nullptr, raw(bytes.data()), bytes.size(),
             raw(&inputs.data), sizeof inputs.data, raw(&inputs.nonce), key.derive("relay 2", {}).bytes().data()) == 0;
}

}  // namespace

std::string encrypt_frame(const RelayFrame& frame, RelayRunIds run_ids, const ccm::Key& key, const RelaySalt& salt) {
  const CipherInputs inputs{{run_ids, header_of(frame)}, {salt, frame.sequence}};
  std::string bytes(kRelayOverheadBytes + frame.payload.size(), '\0');
  std::memcpy(bytes.data(), &inputs.data.header, sizeof(HeaderLayout));
  std::memcpy(bytes.data() + sizeof(HeaderLayout), salt.data(), salt.size());
  ::crypto_aead_xchacha20poly1305_ietf_encrypt(
      reinterpret_cast<unsigned char*>(bytes.data()) + sizeof(HeaderLayout) + salt.size(), nullptr,
      raw(frame.payload.data()), frame.payload.size(), raw(&inputs.data), sizeof inputs.data, nullptr,
      raw(&inputs.nonce), key.derive("relay 2", {}).bytes().data());
  return bytes;
}

std::optional<RelayFrame> open_frame(std::string_view bytes, RelayRunIds run_ids, const ccm::LinkKeys& keys) {
  if (bytes.size() < kRelayOverheadBytes) return std::nullopt;
  HeaderLayout header{};
  std::memcpy(&header, bytes.data(), sizeof header);
  RelayFrame frame{static_cast<RelayFrame::Kind>(header.kind), header.sequence, header.ticket, ""};
  const bool known = header.magic == kRelayMagic && header.version == kEncryptedVersion &&
                     frame.kind >= RelayFrame::Kind::request && frame.kind <= RelayFrame::Kind::storage_records;
  if (!known || header.payload_bytes != bytes.size() - kRelayOverheadBytes) return std::nullopt;
  const auto opens = [&](const ccm::Key& key) {
    return decrypt(bytes, {{run_ids, header}, {{}, header.sequence}}, key, frame.payload);
  };
  if (keys.find(opens) == nullptr) return std::nullopt;
  return frame;
}

}  // namespace hapair::agent
