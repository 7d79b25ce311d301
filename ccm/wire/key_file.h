// The content of key_file. It is a plain secret until the first rotation, and has this little-endian layout afterwards:
//
//     0  magic "HAPKEYS\0", version u16, stage u8, zero
//    16  storage key, current key, other key (zero if there is none); 32 bytes each
//   112  CRC32C of the bytes before
//   116  zero, up to 8192 bytes
//
// The first release refuses a file of more than 4096 bytes, so it cannot mistake this one for a plain secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "ccm/wire/link_keys.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

inline constexpr std::size_t kKeyFileBytes = 8192;
inline constexpr std::uint16_t kKeyFileVersion = 1;

enum class RotationStage : std::uint8_t {
  none = 0,
  accepting = 1,  // `other` is the new key
  switched = 2,   // `other` is the old key
};
std::string_view text_of(RotationStage stage);

struct PairKeys {
  // The pair's first key. SCSI reservation keys and ownership slots are derived from it, so a rotation keeps it.
  Key storage;
  Key current;
  std::optional<Key> other;
  RotationStage stage = RotationStage::none;

  [[nodiscard]] LinkKeys link() const { return {current, other}; }
  bool operator==(const PairKeys&) const = default;
};

std::string encode_key_file(const PairKeys& keys);
// The error says what was found and what is allowed.
std::expected<PairKeys, std::string> parse_key_file(std::string_view content);

}  // namespace hapair::ccm
