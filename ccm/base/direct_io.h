// Block I/O that bypasses the page cache, so that both nodes see the same data. Reads and writes block for as long as
// the disk does.
#pragma once

#include <cstddef>
#include <span>

#include "ccm/base/fd.h"

namespace hapair {

// Every disk accepts this size and alignment.
inline constexpr std::size_t kDirectBlockBytes = 4096;

// A zero-initialized buffer, aligned for direct I/O.
class DirectBlock {
 public:
  DirectBlock();
  ~DirectBlock();
  DirectBlock(const DirectBlock&) = delete;
  DirectBlock& operator=(const DirectBlock&) = delete;
  [[nodiscard]] std::span<std::byte> bytes() const { return {bytes_, kDirectBlockBytes}; }

 private:
  std::byte* bytes_;
};

// `disk` was opened with O_DIRECT; `number` counts blocks. Returns 0 or errno; EIO past the end of the disk.
int read_block(const Fd& disk, std::size_t number, const DirectBlock& into);
int write_block(const Fd& disk, std::size_t number, const DirectBlock& from);

}  // namespace hapair
