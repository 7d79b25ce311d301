// A port's two shared memories: the channel with its staging area, and the memory that the partner may access. Both are
// allocated up front and sealed against shrinking, so an access cannot raise SIGBUS.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

class PortMemory {
 public:
  // Blocks while the kernel zeroes the memory.
  static std::expected<PortMemory, std::string> make(std::uint64_t memory_bytes, std::uint64_t staging_bytes);

  [[nodiscard]] PortChannel& channel() const { return *reinterpret_cast<PortChannel*>(control_.bytes().data()); }
  [[nodiscard]] std::span<std::byte> control() const { return control_.bytes(); }
  [[nodiscard]] std::span<std::byte> memory() const { return memory_.bytes(); }
  [[nodiscard]] const Fd& control_fd() const { return control_fd_; }
  [[nodiscard]] const Fd& memory_fd() const { return memory_fd_; }
  // Resolves a client's local address. Empty unless the range lies wholly within memory() or the staging area.
  [[nodiscard]] std::span<std::byte> local(std::uint64_t address, std::uint64_t bytes) const;

 private:
  Fd control_fd_;
  Fd memory_fd_;
  Mapping control_;
  Mapping memory_;
};

}  // namespace hapair::ccm
