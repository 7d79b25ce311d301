// A request or reply between the two hapairds. Ports are not authenticated, so each frame is encrypted with
// XChaCha20-Poly1305. Its additional data is the run IDs and the header.
//
//    0  magic "HAPRELAY", version u16, kind u16, payload length u32
//   16  sequence u64, which rises with each frame of the sender's run; ticket u64
//   32  16 random bytes, which with the sequence are the nonce
//   48  the encrypted payload, and a tag of 16 bytes
//
// The payload is a message of proto/control.proto, connections (agent/types/address/connection.h), or storage records
// (agent/base/state/storage_format.h).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ccm/wire/link_keys.h"

namespace hapair::agent {

inline constexpr std::size_t kMaxRelayPayloadBytes = std::size_t{8} << 20U;
inline constexpr std::size_t kRelayOverheadBytes = 64;

struct RelayFrame {
  enum class Kind : std::uint16_t { request = 1, reply = 2, connections = 3, report = 4, storage_records = 5 };
  Kind kind = Kind::request;
  std::uint64_t sequence = 0;
  std::uint64_t ticket = 0;
  std::string payload;
  bool operator==(const RelayFrame&) const = default;
};

// The run IDs of both hapairds. A frame from an earlier run, or one that is reflected to its sender, fails
// authentication.
struct RelayRunIds {
  std::uint64_t sender = 0;
  std::uint64_t receiver = 0;
};

using RelaySalt = std::array<std::byte, 16>;
std::string encrypt_frame(const RelayFrame& frame, RelayRunIds run_ids, const ccm::Key& key, const RelaySalt& salt);
std::optional<RelayFrame> open_frame(std::string_view bytes, RelayRunIds run_ids, const ccm::LinkKeys& keys);

}  // namespace hapair::agent
