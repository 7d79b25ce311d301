// The commands that create a pool's volumes and file system on a blank disk. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "agent/types/pool_config.h"

namespace hapair::cli {

struct NewStorage {
  // The volumes share this much. The rest is left for snapshots and further volumes.
  static constexpr std::uint64_t kUsedPercent = 80;
  using Command = std::vector<std::string>;
  struct Volume {
    std::string name;
    std::uint64_t mib = 0;
  };

  const agent::PoolConfig* pool = nullptr;
  std::string disk;
  std::uint64_t bytes = 0;
  std::vector<std::string> devices{disk};  // those that exist after `commands`
  std::vector<Command> commands{};
  Command closing{};  // frees the disk, even after a failure

  // Adds the pool's devices in `folder` to `devices`, and returns their names there and their sizes.
  std::vector<Volume> add_volumes_in(const std::string& folder, std::uint64_t usable_mib);
};

}  // namespace hapair::cli
