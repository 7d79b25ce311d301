#include "agent/daemon/relay/frame.h"

#include <cstring>
#include <span>

namespace hapair::agent {
namespace {

constexpr std::uint64_t kRelayMagic = 0x59414c4552504148;  // "HAPRELAY"
constexpr std::uint16_t kRelayVersion = 1;

struct HeaderLayout {
  std::uint64_t magic;
  std::uint16_t version;
  std::uint16_t kind;
  std::uint32_t payload_bytes;
  std::uint64_t sequence;
  std::uint64_t ticket;
};
static_assert(sizeof(HeaderLayout) + ccm::kMacBytes == kRelayOverheadBytes);

ccm::Mac frame_mac(std::string_view bytes, const RelayRunIds& run_ids, const ccm::Key& key) {
  return ccm::mac_of(key.derive("relay 1", {}),
                     {std::as_bytes(std::span(&run_ids, 1)), std::as_bytes(std::span(bytes))});
}

}  // namespace

std::string seal_frame(const RelayFrame& frame, RelayRunIds run_ids, const ccm::Key& key) {
  const HeaderLayout header{kRelayMagic,
                            kRelayVersion,
                            static_cast<std::uint16_t>(frame.kind),
                            static_cast<std::uint32_t>(frame.payload.size()),
                            frame.sequence,
                            frame.ticket};
  std::string bytes(reinterpret_cast<const char*>(&header), sizeof header);
  bytes += frame.payload;
  const ccm::Mac mac = frame_mac(bytes, run_ids, key);
  return bytes.append(mac.begin(), mac.end());
}

std::optional<RelayFrame> open_frame(std::string_view bytes, RelayRunIds run_ids, const ccm::LinkKeys& keys) {
  if (bytes.size() < kRelayOverheadBytes) return std::nullopt;
  const std::string_view signed_bytes = bytes.substr(0, bytes.size() - ccm::kMacBytes);
  ccm::Mac mac{};
  std::memcpy(mac.data(), bytes.data() + signed_bytes.size(), mac.size());
  if (keys.find([&](const ccm::Key& key) { return ccm::same(mac, frame_mac(signed_bytes, run_ids, key)); }) == nullptr)
    return std::nullopt;
  HeaderLayout header{};
  std::memcpy(&header, bytes.data(), sizeof header);
  const auto kind = static_cast<RelayFrame::Kind>(header.kind);
  const bool known = header.magic == kRelayMagic && header.version == kRelayVersion &&
                     kind >= RelayFrame::Kind::request && kind <= RelayFrame::Kind::report;
  if (!known || header.payload_bytes != bytes.size() - kRelayOverheadBytes) return std::nullopt;
  return RelayFrame{kind, header.sequence, header.ticket, std::string(signed_bytes.substr(sizeof header))};
}

}  // namespace hapair::agent
