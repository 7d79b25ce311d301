// MPA (RFC 5044, with the enhanced negotiation of RFC 6581): the setup and framing of an iWARP connection on TCP.
// Big-endian, except for the CRC. Markers are not used. Pure.
//
// A request or reply has a 16-byte key, flags, the revision and a u16 length. With the flag E, four bytes of IRD and
// ORD follow, and then the private data. A frame (FPDU) has a u16 ULPDU length, the ULPDU, padding to a multiple of
// four, and a CRC32C, which is zero if the connection uses none.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string_view>

namespace hapair::ccm::iwarp {

inline constexpr std::size_t kMpaHeaderBytes = 20;
inline constexpr std::size_t kMaxPrivateData = 512;  // RFC 5044, section 7.1.1
inline constexpr std::size_t kMaxMpaBytes = kMpaHeaderBytes + kMaxPrivateData;

struct MpaFrame {
  bool reply = false;
  bool markers = false;   // M: the sender wants markers in what it receives
  bool crc = false;       // C
  bool rejected = false;  // R, in a reply
  std::uint8_t revision = 2;
  // Revision 2 with the flag E. IRD and ORD are the numbers of concurrent inbound and outbound reads.
  bool enhanced = false;
  std::uint16_t ird = 0;
  std::uint16_t ord = 0;
  bool peer_to_peer = false;  // A: the initiator's first frame is a ready-to-receive
  bool rtr_write = false;     // ... and may be a zero-length write,
  bool rtr_read = false;      // ... or a zero-length read
  std::span<const std::byte> private_data;
};

enum class MpaError : std::uint8_t {
  not_mpa,        // the key does not match
  wrong_frame,    // a request where a reply was due, or the other way round
  revision,       // neither 1 nor 2
  too_much_data,  // more private data than the standard allows, or less than the flag E needs
};
std::string_view text_of(MpaError error);

// Writes the frame; `into` is at least kMaxMpaBytes long. Returns its length.
std::size_t encode(const MpaFrame& frame, std::span<std::byte> into);

struct ParsedMpa {
  MpaFrame frame;         // private_data points into the input
  std::size_t bytes = 0;  // of the whole frame
};
// Returns nothing while the untrusted `bytes` are an incomplete frame. Reports an error as early as possible.
std::expected<std::optional<ParsedMpa>, MpaError> parse_mpa(std::span<const std::byte> bytes, bool reply);

// The layout of a frame with a ULPDU of `length` bytes.
struct FpduShape {
  std::size_t padding = 0;
  std::size_t bytes = 0;  // of the whole frame
};
constexpr std::size_t kFpduLengthBytes = 2;
constexpr std::size_t kFpduCrcBytes = 4;
constexpr std::size_t kMaxUlpdu = 65535;
constexpr FpduShape fpdu_shape(std::size_t length) {
  const std::size_t padding = (4 - (kFpduLengthBytes + length) % 4) % 4;
  return {padding, kFpduLengthBytes + length + padding + kFpduCrcBytes};
}

}  // namespace hapair::ccm::iwarp
