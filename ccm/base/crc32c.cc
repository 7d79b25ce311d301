#include "ccm/base/crc32c.h"

#include <array>

#if defined(__x86_64__)
#include <nmmintrin.h>
#include <wmmintrin.h>
#endif

#include <cstring>

namespace hapair {
namespace {

constexpr std::uint32_t times_x(std::uint32_t value) { return (value >> 1) ^ ((value & 1) != 0 ? 0x82f63b78U : 0U); }

constexpr std::array<std::uint32_t, 256> make_table() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = times_x(crc);
    table[i] = crc;
  }
  return table;
}
constexpr auto kTable = make_table();

std::uint32_t by_table(std::span<const std::byte> bytes, std::uint32_t crc) {
  for (const std::byte b : bytes) crc = (crc >> 8) ^ kTable[(crc ^ std::to_integer<std::uint32_t>(b)) & 0xff];
  return crc;
}

#if defined(__x86_64__)
// The CRC instruction has a latency of three cycles, and carry-less multiplication runs on another unit. So a block is
// summed in four parts at once: its head by multiplication, and three more by that instruction. They are combined by
// shifting each sum over the zeros that follow it, which is a linear operation.
constexpr std::size_t kSteps = 35;  // a block fits into a page
constexpr std::size_t kLaneBytes = 16;
constexpr std::size_t kFoldBytes = 4 * kLaneBytes;
constexpr std::size_t kHeadBytes = (kSteps + 1) * kFoldBytes;
constexpr std::size_t kPartBytes = kSteps * kLaneBytes;
constexpr std::size_t kBlockBytes = kHeadBytes + 3 * kPartBytes;

using AfterZeros = std::array<std::array<std::uint32_t, 256>, 4>;  // indexed by each byte of the sum
constexpr AfterZeros after_zeros(std::size_t zeros) {
  std::array<std::uint32_t, 32> of_bit{};
  for (std::size_t bit = 0; bit < of_bit.size(); ++bit) {
    std::uint32_t crc = std::uint32_t{1} << bit;
    for (std::size_t i = 0; i < zeros; ++i) crc = (crc >> 8) ^ kTable[crc & 0xff];
    of_bit[bit] = crc;
  }
  AfterZeros after{};
  for (std::size_t byte = 0; byte < after.size(); ++byte) {
    for (std::size_t value = 0; value < after[byte].size(); ++value) {
      for (std::size_t bit = 0; bit < 8; ++bit) {
        if ((value >> bit & 1) != 0) after[byte][value] ^= of_bit[8 * byte + bit];
      }
    }
  }
  return after;
}
constexpr AfterZeros kAfterOnePart = after_zeros(kPartBytes);

std::uint32_t followed_by(const AfterZeros& after, std::uint64_t crc) {
  return after[0][crc & 0xff] ^ after[1][crc >> 8 & 0xff] ^ after[2][crc >> 16 & 0xff] ^ after[3][crc >> 24 & 0xff];
}

std::uint64_t word_at(std::span<const std::byte> bytes, std::size_t offset) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + offset, sizeof word);
  return word;
}

// x to this power, modulo the polynomial.
consteval std::uint32_t power_of_x(std::size_t exponent) {
  std::uint32_t value = 0x80000000U;
  for (; exponent > 0; --exponent) value = times_x(value);
  return value;
}

// 16 bytes with the same remainder as every fourth 16 bytes of the head so far.
class Lane {
 public:
  Lane(const std::byte* first, std::uint32_t crc) : value_(load(first) ^ _mm_set_epi64x(0, crc)) {}

  __attribute__((target("pclmul"))) void fold(const std::byte* next) {
    const __m128i shift = _mm_set_epi64x(power_of_x(8 * kFoldBytes - 33), power_of_x(8 * kFoldBytes + 31));
    value_ = _mm_clmulepi64_si128(value_, shift, 0x00) ^ _mm_clmulepi64_si128(value_, shift, 0x11) ^ load(next);
  }
  [[nodiscard]] __attribute__((target("sse4.2"))) std::uint64_t add_to(std::uint64_t crc) const {
    return _mm_crc32_u64(_mm_crc32_u64(crc, static_cast<std::uint64_t>(value_[0])),
                         static_cast<std::uint64_t>(value_[1]));
  }

 private:
  static __m128i load(const std::byte* from) { return _mm_loadu_si128(reinterpret_cast<const __m128i*>(from)); }

  __m128i value_;
};

__attribute__((target("sse4.2,pclmul"))) std::uint32_t of_block(std::span<const std::byte> block, std::uint32_t crc) {
  const std::byte* head = block.data();
  // The processor does not recognize four short streams, so the next block is fetched here.
  const std::byte* const ahead = block.size() >= 2 * kBlockBytes ? head + kBlockBytes : head;
  std::array lanes{Lane(head, crc), Lane(head + kLaneBytes, 0), Lane(head + 2 * kLaneBytes, 0),
                   Lane(head + 3 * kLaneBytes, 0)};
  std::array<std::uint64_t, 3> parts{};
  for (std::size_t step = 0; step < kSteps; ++step) {
    head += kFoldBytes;
    __builtin_prefetch(ahead + step * kFoldBytes);
    __builtin_prefetch(ahead + (kBlockBytes - kSteps * kFoldBytes) + step * kFoldBytes);
#pragma GCC unroll 4
    for (std::size_t i = 0; i < 4; ++i) lanes[i].fold(head + i * kLaneBytes);
#pragma GCC unroll 3
    for (std::size_t i = 0; i < 3; ++i) {
      const std::size_t at = kHeadBytes + i * kPartBytes + step * kLaneBytes;
      parts[i] = _mm_crc32_u64(_mm_crc32_u64(parts[i], word_at(block, at)), word_at(block, at + 8));
    }
  }
  std::uint64_t sum = lanes[3].add_to(lanes[2].add_to(lanes[1].add_to(lanes[0].add_to(0))));
  for (const std::uint64_t part : {parts[0], parts[1], parts[2]}) sum = followed_by(kAfterOnePart, sum) ^ part;
  return static_cast<std::uint32_t>(sum);
}

__attribute__((target("sse4.2"))) std::uint32_t by_instruction(std::span<const std::byte> bytes, std::uint32_t crc) {
  static const bool multiplies = __builtin_cpu_supports("pclmul") != 0;
  for (; multiplies && bytes.size() >= kBlockBytes; bytes = bytes.subspan(kBlockBytes)) crc = of_block(bytes, crc);
  std::uint64_t wide = crc;
  while (bytes.size() >= sizeof(std::uint64_t)) {
    wide = _mm_crc32_u64(wide, word_at(bytes, 0));
    bytes = bytes.subspan(sizeof(std::uint64_t));
  }
  crc = static_cast<std::uint32_t>(wide);
  for (const std::byte b : bytes) crc = _mm_crc32_u8(crc, std::to_integer<std::uint8_t>(b));
  return crc;
}
#endif

}  // namespace

std::uint32_t crc32c(std::span<const std::byte> bytes, std::uint32_t crc) {
#if defined(__x86_64__)
  static const bool has_instruction = __builtin_cpu_supports("sse4.2") != 0;
  if (has_instruction) return ~by_instruction(bytes, ~crc);
#endif
  return ~by_table(bytes, ~crc);
}

}  // namespace hapair
