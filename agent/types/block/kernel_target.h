// What the agent needs of an object in the kernel's iSCSI or NVMe target.
#pragma once

#include <cstdint>
#include <string>
#include "agent/types/block/configfs.h"

namespace hapair::block {

class KernelTarget {
 public:
  enum class State : std::uint8_t { absent, partial, serving };

  KernelTarget() = default;
  KernelTarget(const KernelTarget&) = delete;
  KernelTarget& operator=(const KernelTarget&) = delete;
  virtual ~KernelTarget() = default;

  [[nodiscard]] virtual State state() const = 0;
  // Makes the kernel match the settings, and touches only what differs.
  [[nodiscard]] virtual Outcome apply() const = 0;
  // Whether clients wait for a kernel thread that is blocked.
  [[nodiscard]] virtual bool is_stuck() const { return false; }
  // What would harm a client in a move. Empty if there is nothing.
  [[nodiscard]] virtual std::string warning() const { return {}; }
  // Closes the connections first, so that no client sees a disk vanish.
  [[nodiscard]] virtual Outcome remove() const = 0;
};

}  // namespace hapair::block
