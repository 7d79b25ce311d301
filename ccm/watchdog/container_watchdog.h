// The watchdog of a node that is a container. Its process 1, hapair-node-init, ends the container if it is not fed. For
// the limits, see ccm/container/node_init.h.
#pragma once

#include <cstdint>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/watchdog/watchdog.h"

namespace hapair::ccm {

class ContainerWatchdog final : public Watchdog {
 public:
  explicit ContainerWatchdog(std::string socket);

  // Never waits.
  Answer hold(Duration timeout, Duration pretimeout, Instant decided) override;
  Answer look() override;
  // Each feed must be answered before the next, because a stalled process 1 could not end the container.
  int feed(Instant decided) override;
  void stop() override;
  // The timer keeps running. Unlike closing a device, this does not feed it.
  void leave_running() override;

 private:
  // Returns false if the connection is closed.
  bool read_answers();

  std::string path_;
  Fd socket_;
  std::int64_t unanswered_ns_ = 0;  // the time of the last feed; 0 once it is answered
};

}  // namespace hapair::ccm
