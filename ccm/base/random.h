// The source of randomness: libsodium in the daemons, a seeded generator in the simulator.
#pragma once

#include <cstddef>
#include <span>

namespace hapair {

class Random {
 public:
  virtual void fill(std::span<std::byte> bytes) = 0;

 protected:
  ~Random() = default;
};

}  // namespace hapair
