// The file is a name-value list in libnvpair's native encoding, with a pair for each pool. The lists that a pair
// contains follow it, and do not count toward its size. A size of zero ends a list.
#include "agent/types/outside/zfs_cache.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <optional>

namespace hapair::cli::outside {
namespace {

constexpr std::size_t kCacheHeaderBytes = 12;
constexpr std::size_t kListEndBytes = 4;
constexpr char kNativeEncoding = 0;
constexpr std::uint32_t kListType = 19;
constexpr std::uint32_t kListArrayType = 20;

// The name follows, with a zero at its end.
struct PairHeader {
  std::uint32_t bytes;
  std::uint16_t name_bytes;
  std::uint16_t reserved;
  std::uint32_t elements;
  std::uint32_t type;
};

// The offset after a pair and the lists that it contains. Empty at the end of a list, and for damaged data.
std::optional<std::size_t> end_of_pair(const std::string& cache, std::size_t offset) {
  std::uint64_t open_lists = 0;
  do {
    PairHeader pair{};
    const std::size_t left = cache.size() - offset;
    if (left < kListEndBytes) return std::nullopt;
    std::memcpy(&pair, &cache[offset], std::min(left, sizeof pair));
    if (pair.bytes == 0 && open_lists > 0) {
      --open_lists;
      offset += kListEndBytes;
      continue;
    }
    if (pair.bytes < sizeof pair || pair.bytes > left) return std::nullopt;
    if (pair.type == kListType || pair.type == kListArrayType) open_lists += pair.elements;
    offset += pair.bytes;
  } while (open_lists > 0);
  return offset;
}

}  // namespace

std::string without_cached_pool(const std::string& cache, const std::string& pool) {
  if (cache.size() < kCacheHeaderBytes || cache.front() != kNativeEncoding) return cache;
  const std::string name = pool + '\0';
  std::size_t offset = kCacheHeaderBytes;
  while (const auto end = end_of_pair(cache, offset)) {
    if (cache.compare(offset + sizeof(PairHeader), name.size(), name) == 0) {
      const std::string rest = cache.substr(0, offset) + cache.substr(*end);
      return rest.size() > kCacheHeaderBytes + kListEndBytes ? rest : "";
    }
    offset = *end;
  }
  return cache;
}

}  // namespace hapair::cli::outside
