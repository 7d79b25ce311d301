// The state of `hapair pool grow` on the node that serves the pool. Each layer grows into the one below it.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>
#include "agent/types/pool_config.h"

namespace hapair::cli {

struct Growth {
  const agent::PoolConfig* pool = nullptr;
  std::uint64_t disk_bytes = 0;       // the size of its disks, on the node where they are smaller
  std::string volume{};               // /dev/GROUP/NAME, the volume that is to grow; empty: the pool's only one
  std::uint64_t volume_bytes = 0;     // the size that it is to have; 0: it gets the disks' new space
  std::vector<std::string> grown{};   // a sentence for each layer that has grown
  std::vector<std::string> advice{};  // what is left to the operator

  // Adds a sentence if the sizes differ.
  void record(const std::string& what, std::uint64_t old_bytes, std::uint64_t new_bytes);
};

// The words that the program prints, or why it has failed.
std::expected<std::vector<std::string>, std::string> words_from(const std::vector<std::string>& command);
// The number that the program prints.
std::expected<std::uint64_t, std::string> number_from(const std::vector<std::string>& command);
// As the kernel shows it. Zero if the path is no block device.
std::uint64_t device_bytes(const std::string& path);

}  // namespace hapair::cli
