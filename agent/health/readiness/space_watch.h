// Measures the free space of the pools that this node serves. A file system can block forever, so a child asks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "agent/base/os/process.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

struct Space {
  std::uint64_t used_bytes = 0;
  std::uint64_t free_bytes = 0;

  [[nodiscard]] double used_percent() const {
    return used_bytes == 0 ? 0 : 100.0 * static_cast<double>(used_bytes) / static_cast<double>(used_bytes + free_bytes);
  }
};

// Each line is "USED FREE NAME". Returns the fullest of those that have one of these names.
std::optional<Space> fullest_in(std::string_view lines, const std::vector<std::string>& names);

class SpaceWatch {
 public:
  // The references outlive this.
  SpaceWatch(const Clock& clock, ProcessRunner& runner) : clock_(clock), runner_(runner) {}

  // Call every second for each pool.
  void poll(std::size_t index, const PoolConfig& pool, bool served);
  // Empty if the pool is not served here, has no file system or ZFS pool, or has not answered.
  [[nodiscard]] std::optional<Space> space(std::size_t index) const {
    return index < pools_.size() ? pools_[index].space : std::nullopt;
  }

 private:
  struct Pool {
    std::optional<Space> space;
    Instant due;
    int blocked_group = 0;  // the process group of a child that hangs in the kernel
    std::unique_ptr<RunningProcess> running;
  };

  const Clock& clock_;
  ProcessRunner& runner_;
  std::vector<Pool> pools_;
};

}  // namespace hapair::agent
