// The last 64 bytes of a file that keeps a port's memory. The memory comes first, from offset 0.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>

namespace hapair::ccm {

struct MemoryLabel {
  static constexpr std::uint8_t kSaved = 1;
  static constexpr std::uint8_t kComplete = 2;

  std::uint64_t magic = 0x5045454b50414820;  // " HAPKEEP"
  std::uint16_t version = 1;
  std::uint8_t port = 0;
  // On a disk. 0: the file has only its label. kSaved: it has the memory. kComplete: and nothing was written since.
  std::uint8_t saved = 0;
  std::uint32_t contents_crc = 0;  // CRC32C of the saved memory
  std::uint64_t memory_bytes = 0;
  std::uint64_t id = 0;  // random; a file on a disk and its working copy have the same
  std::array<char, 24> consumer{};
  std::uint32_t zero = 0;
  std::uint32_t crc = 0;  // CRC32C of the bytes before it
};
static_assert(sizeof(MemoryLabel) == 64);

MemoryLabel with_checksum(MemoryLabel label);
// The error continues a sentence about the file.
std::expected<void, std::string> check_label(const MemoryLabel& label);

}  // namespace hapair::ccm
