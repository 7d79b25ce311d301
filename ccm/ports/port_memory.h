// A port's two shared memories: the channel with its staging area, and the memory that the partner may access. Both are
// allocated up front, and sealed or guarded against shrinking.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/ports/truncation_guard.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

class PortMemory {
 public:
  // Blocks while the kernel zeroes the memory. A `file` must be in memory: a fault on a disk's page can block the
  // whole process, and RDMA devices may not write to such pages.
  static std::expected<PortMemory, std::string> make(std::uint64_t memory_bytes, std::uint64_t staging_bytes,
                                                     Fd file = {});

  [[nodiscard]] PortChannel& channel() const { return *reinterpret_cast<PortChannel*>(control_.bytes().data()); }
  [[nodiscard]] std::span<std::byte> control() const { return control_.bytes(); }
  [[nodiscard]] std::span<std::byte> memory() const { return memory_.bytes(); }
  [[nodiscard]] const Fd& control_fd() const { return control_fd_; }
  [[nodiscard]] const Fd& memory_fd() const { return memory_fd_; }
  [[nodiscard]] bool truncated() const { return guard_ && guard_->tripped(); }

 private:
  Fd control_fd_;
  Fd memory_fd_;
  Mapping control_;
  Mapping memory_;
  std::unique_ptr<TruncationGuard> guard_;  // for a file
};

}  // namespace hapair::ccm
