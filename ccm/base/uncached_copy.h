// Copies into memory that is not in the processor's cache, without first reading it into the cache.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#if defined(__x86_64__)
#include <emmintrin.h>
#endif

namespace hapair {

// Other threads see the copy before any later store, as with memcpy.
inline void uncached_copy(std::span<const std::byte> from, std::byte* to) {
  std::size_t done = 0;
#if defined(__x86_64__)
  constexpr std::size_t kStoreBytes = sizeof(__m128i);
  done = std::min(from.size(), -reinterpret_cast<std::uintptr_t>(to) % kStoreBytes);
  std::memcpy(to, from.data(), done);
  for (; from.size() - done >= kStoreBytes; done += kStoreBytes) {
    _mm_stream_si128(reinterpret_cast<__m128i*>(to + done),
                     _mm_loadu_si128(reinterpret_cast<const __m128i*>(from.data() + done)));
  }
  _mm_sfence();
#endif
  std::memcpy(to + done, from.data() + done, from.size() - done);
}

}  // namespace hapair
