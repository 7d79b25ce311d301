#include "agent/types/zfs/zfs_label.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <vector>

#include "ccm/base/direct_io.h"

namespace hapair::agent {
namespace {

// Big-endian words of four bytes (RFC 4506). Reads beyond the end give zeros.
class XdrReader {
 public:
  explicit XdrReader(std::span<const std::byte> bytes) : rest_(bytes) {}

  std::span<const std::byte> take(std::size_t size) {
    const auto taken = rest_.first(std::min(size, rest_.size()));
    rest_ = rest_.subspan(taken.size());
    return taken;
  }
  std::uint64_t number(std::size_t size = kWord) {
    std::uint64_t value = 0;
    for (const std::byte byte : take(size)) value = value << 8U | std::to_integer<std::uint64_t>(byte);
    return value;
  }
  std::string text() {
    std::string value;
    for (const std::byte byte : take(number())) value += std::to_integer<char>(byte);
    take((kWord - value.size() % kWord) % kWord);
    return value;
  }

  static constexpr std::size_t kWord = 4;

 private:
  std::span<const std::byte> rest_;
};

}  // namespace

// A pair has its encoded size, its decoded size, its name, a type, a count and the value.
std::optional<ZfsLabelHead> decode_zfs_label(std::span<const std::byte> bytes) {
  constexpr std::uint64_t kXdrEncoding = 1;
  constexpr std::size_t kRestOfHeaderBytes = 11;
  constexpr std::uint64_t kNumberType = 8;
  constexpr std::uint64_t kTextType = 9;
  constexpr std::uint64_t kDestroyed = 2;
  XdrReader list(bytes);
  if (list.number(1) != kXdrEncoding) return std::nullopt;
  list.take(kRestOfHeaderBytes);
  std::string pool;
  std::map<std::string, std::uint64_t> numbers;
  for (std::uint64_t size = list.number(); size > XdrReader::kWord; size = list.number()) {
    XdrReader pair(list.take(size - XdrReader::kWord));
    pair.take(XdrReader::kWord);
    const std::string name = pair.text();
    const std::uint64_t type = pair.number();
    pair.take(XdrReader::kWord);
    if (type == kNumberType) numbers[name] = pair.number(sizeof(std::uint64_t));
    if (type == kTextType && name == "name") pool = pair.text();
  }
  // A detached disk has the transaction group zero.
  if (pool.empty() || numbers["txg"] == 0 || numbers["guid"] == 0 || numbers["state"] == kDestroyed)
    return std::nullopt;
  return ZfsLabelHead{pool, numbers["pool_guid"], numbers["guid"], numbers["txg"]};
}

// Two labels of 256 KiB are at the start, and two at the end. The list begins 16 KiB into each.
std::optional<ZfsLabelHead> read_zfs_label(const std::string& path, bool partitioned) {
  constexpr std::size_t kLabelBlocks = 64;
  constexpr std::size_t kListBlock = 4;
  constexpr std::size_t kCopies = 4;
  const Fd disk(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  const off_t size = disk.valid() ? ::lseek(disk.get(), 0, SEEK_END) : 0;
  const std::size_t labels = static_cast<std::size_t>(std::max<off_t>(size, 0)) / (kLabelBlocks * kDirectBlockBytes);
  if (labels < kCopies) return std::nullopt;
  ::fcntl(disk.get(), F_SETFL, O_DIRECT);  // the partner writes there; a file may not support this
  std::vector<std::size_t> copies{0, 1};
  if (!partitioned) copies.insert(copies.end(), {labels - 2, labels - 1});
  const DirectBlock block;
  for (const std::size_t copy : copies) {
    if (read_block(disk, copy * kLabelBlocks + kListBlock, block) != 0) continue;
    if (auto head = decode_zfs_label(block.bytes())) return head;
  }
  return std::nullopt;
}

}  // namespace hapair::agent
