// CRC32C (Castagnoli; test vectors in RFC 3385 and RFC 3720 appendix B.4). It detects torn and corrupt data. It does
// not authenticate; use a MAC for that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace hapair {

// Continues `crc` (0 to start) over `bytes`.
std::uint32_t crc32c(std::span<const std::byte> bytes, std::uint32_t crc = 0);

}  // namespace hapair
