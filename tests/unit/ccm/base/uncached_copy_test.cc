#include "ccm/base/uncached_copy.h"

#include <gtest/gtest.h>

#include <array>
#include <numeric>

namespace hapair {
namespace {

TEST(UncachedCopy, ChangesExactlyItsRangeAtEveryAlignment) {
  std::array<std::uint8_t, 70> source{};
  std::iota(source.begin(), source.end(), std::uint8_t{1});
  for (std::size_t offset = 0; offset < 17; ++offset) {
    for (std::size_t size = 0; size <= source.size(); ++size) {
      const auto from = std::as_bytes(std::span(source).last(size));
      std::array<std::byte, 100> copied{};
      std::array<std::byte, 100> expected{};
      uncached_copy(from, &copied.at(offset));
      std::ranges::copy(from, &expected.at(offset));
      ASSERT_EQ(copied, expected) << size << " bytes at " << offset;
    }
  }
}

}  // namespace
}  // namespace hapair
