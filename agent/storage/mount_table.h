// The mounts of one mount namespace.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/storage/block_device.h"

namespace hapair::agent {

struct MountEntry {
  std::string number;  // "8:16"; Btrfs and ZFS report a virtual device number
  std::string point;
  std::string type;
  std::string source;
  std::uint64_t id = 0;
  std::string options{};
  std::string super_options{};
  std::string peer_group{};  // "shared:7"; an unmount below one peer also happens below the others
  std::uint64_t parent_id = 0;

  [[nodiscard]] std::optional<BlockDevice> device() const;
};

// The kernel's tables have white space and backslashes as three octal digits.
std::string unescaped_field(std::string_view field);

// Lists the mounts, oldest first. `process` is a PID or "self".
std::vector<MountEntry> read_mount_table(const std::string& process = "self", const std::string& proc = "/proc");

}  // namespace hapair::agent
