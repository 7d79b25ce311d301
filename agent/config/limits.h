// Timeouts derived from the configuration: when a partner counts as silent, and when it is known to have stopped.
#pragma once

#include "agent/config/agent_config.h"
#include "ccm/base/time.h"
#include "heartbeat/partner_watch.h"

namespace hapair::agent {

heartbeat::WatchLimits watch_limits(const AgentConfig& config);

// The time after a confirmed fence within which the partner's heartbeats must be seen to have stopped.
Duration beats_end(const AgentConfig& config);

// The time from a dead partner's last heartbeat to the verdict `unreachable`, if all timeouts are at their floors.
Duration silent_after(const AgentConfig& config);

// How long a claimant waits until the owner has stopped the pool or been reset. With mailbox disks, the wait starts
// when the partner is unreachable. With Corosync (without a quorum device), it starts when this node has quorum without
// the partner. Empty if there are no leases.
std::optional<Duration> lease_wait(const AgentConfig& config);

// The longest disturbances that cause no fence and stop no pool.
struct Tolerance {
  Duration pause{};             // of a whole node
  Duration link_outage{};       // of every link between the nodes
  std::string_view limited_by;  // a configuration key
};
Tolerance tolerance(const AgentConfig& config);

}  // namespace hapair::agent
