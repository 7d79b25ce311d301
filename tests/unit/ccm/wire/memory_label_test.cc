#include "ccm/wire/memory_label.h"

#include <gtest/gtest.h>

#include <bit>

#include "ccm/wire/status_page.h"

namespace hapair::ccm {
namespace {

MemoryLabel example() {
  MemoryLabel label{.port = 2, .saved = 1, .contents_crc = 0x44332211, .memory_bytes = 8192, .id = 0x0807060504030201};
  put_name(label.consumer, "log");
  return with_checksum(label);
}

TEST(MemoryLabel, HasAFixedLayout) {
  using Bytes = std::array<std::uint8_t, 64>;
  const Bytes golden{0x20, 0x48, 0x41, 0x50, 0x4b, 0x45, 0x45, 0x50, 0x01, 0x00, 0x02, 0x01, 0x11, 0x22, 0x33, 0x44,
                     0x00, 0x20, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08,
                     0x6c, 0x6f, 0x67, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
                     0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0xb7, 0x11, 0xf6, 0x57};
  EXPECT_EQ(std::bit_cast<Bytes>(example()), golden);
  EXPECT_TRUE(check_label(std::bit_cast<MemoryLabel>(golden)));
}

TEST(MemoryLabel, RefusesEachFlippedBitAndALaterVersion) {
  for (std::size_t bit = 0; bit < 8 * sizeof(MemoryLabel); ++bit) {
    auto bytes = std::bit_cast<std::array<std::byte, 64>>(example());
    bytes.at(bit / 8) ^= std::byte{1} << (bit % 8);
    EXPECT_FALSE(check_label(std::bit_cast<MemoryLabel>(bytes))) << bit;
  }
  EXPECT_FALSE(check_label(with_checksum({.version = 2})));
}

}  // namespace
}  // namespace hapair::ccm
