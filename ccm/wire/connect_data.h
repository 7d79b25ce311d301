// The private data that both ends exchange while they connect over verbs or iWARP. The layouts are fixed,
// little-endian, versioned and checksummed. An InfiniBand request carries at most 56 bytes. Some devices add padding,
// which is ignored.
//
// Request, 48 bytes                     Answer, 48 bytes
//   0  magic "HAPC", version, service     0  magic "HAPA", version, service
//   8  token (zero except for a port)     8  two regions: address u64, length u32, key u32
//  40  zero, crc32c of the above         40  zero, crc32c of the above
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string_view>

namespace hapair::ccm {

inline constexpr std::size_t kConnectDataBytes = 48;
inline constexpr std::uint16_t kConnectVersion = 1;
using ConnectBytes = std::array<std::byte, kConnectDataBytes>;
// Admits a connection to a port. See ccm/session/port_token.h and ccm/fabric/port_gate.h.
using PortToken = std::array<std::uint8_t, 32>;

// How a port's connection is protected, weakest first.
enum class PortProtection : std::uint8_t {
  token = 0,      // the token is sent in the clear, as 0.5.0 does
  challenge = 1,  // both ends prove that they know the token; the data is not protected
  encrypted = 2,  // likewise, and every frame is encrypted and authenticated
  local = 3,      // shared memory: nothing crosses a network
};
std::string_view text_of(PortProtection protection);

enum class ConnectService : std::uint8_t {
  early_channel = 1,
  port = 2,
};

struct ConnectRequest {
  ConnectService service = ConnectService::early_channel;
  PortToken token{};
};

// Memory that the accepting side exposes. The connecting side learns the address and key here, because not every device
// allows fixed values. A length of zero means that there is no region.
struct RemoteRegion {
  std::uint64_t address = 0;
  std::uint32_t length = 0;
  std::uint32_t key = 0;  // STag, or rkey
  bool operator==(const RemoteRegion&) const = default;
};

struct ConnectAnswer {
  ConnectService service = ConnectService::early_channel;
  // For the early channel, the status page and the mailbox page. For a port, its memory and a fabric-specific region.
  std::array<RemoteRegion, 2> regions{};
};

enum class ConnectDataError : std::uint8_t {
  too_short,
  not_ours,   // no magic: another protocol
  version,    // hapair, but another version of this layout
  corrupted,  // the checksum does not match
  malformed,  // a value that no version defines
};
std::string_view text_of(ConnectDataError error);

ConnectBytes encode(const ConnectRequest& request);
ConnectBytes encode(const ConnectAnswer& answer);
// The input is untrusted.
std::expected<ConnectRequest, ConnectDataError> parse_connect_request(std::span<const std::byte> bytes);
std::expected<ConnectAnswer, ConnectDataError> parse_connect_answer(std::span<const std::byte> bytes);

}  // namespace hapair::ccm
