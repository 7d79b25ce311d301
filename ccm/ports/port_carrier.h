// The non-blocking interface through which ccmd's loop sends port commands and receives their results. port_thread.h
// implements it.
#pragma once

#include <cstdint>

#include "ccm/base/ids.h"
#include "ccm/ports/port_host.h"

namespace hapair::ccm {

class PortCarrier {
 public:
  // Returns false if the queue is full. Repeat the command in the next loop iteration.
  virtual bool give(const PortCommand& command) = 0;
  virtual bool take(PortNews& into) = 0;
  // The port's traffic counters.
  [[nodiscard]] virtual PortTraffic traffic(PortRef port) const = 0;
  // Counts the rejected input on that rail's ports.
  [[nodiscard]] virtual std::uint64_t turned_away(RailId rail) const = 0;

 protected:
  ~PortCarrier() = default;
};

}  // namespace hapair::ccm
