// The commands behind Pacemaker's resource agent (resource-agents/storage-pair). They answer with an exit status, and
// on failure one line on standard error.
#pragma once

#include <cstdint>
#include <string>

#include "agent/tools/client/contact.h"

namespace hapair::cli {

struct ClusterOptions {
  std::string pool;
  std::uint32_t timeout_s = 0;
  std::uint64_t above = 0;  // promote, epoch: the pool's highest epoch stored in the cluster
  std::string node;         // monitor: this node's name in the cluster; empty: not checked
  bool started = false;     // monitor: the instance was started here, so a missing hapaird is expected back
};

std::expected<control::v1::StatusReply, Failure> status_of(const Common& common);

// promote prints the new epoch. Both wait for success, failure or the timeout, and withdraw an unfulfilled request.
Exit promote(const Common& common, const ClusterOptions& options);
Exit demote(const Common& common, const ClusterOptions& options);

// Prints the epoch that the cluster must store before it promotes the pool here. This node claims no higher epoch, so
// the next promotion on either node exceeds it, even if this promotion is interrupted.
Exit epoch_to_keep(const Common& common, const ClusterOptions& options);

// Exits like an OCF monitor (OCF Resource Agent API 1.1, "Exit status codes"):
//   8  promoted (191 if degraded)
//   0  not promoted (190 if degraded)
//   9  promoted and failed
//   7  nothing runs, and hapaird is down
//   1  hapaird is down, and the pool may run
//   5  hapaird is not configured for Pacemaker, or is another release
//   2  the configuration has no such pool, or another node name
// It never returns 6, which would be fatal on every node.
Exit cluster_monitor(const Common& common, const ClusterOptions& options);

// For resource-agents/alert_hapair: passes CRM_alert_* to hapaird. Exits with 2 for an invalid alert, and 3 if hapaird
// is down. It waits only briefly.
Exit forward_alert(const Common& common);

// For resource-agents/fence_hapair: resets the partner, and waits for its new boot ID or the timeout. Succeeds at once
// if the partner is in its initramfs.
Exit fence_partner(const Common& common, const std::string& node, std::uint32_t timeout_s);
// FenceAgentAPI "status": 0 if the partner runs, 1 if unknown. Never 2 (off), because a reset leaves the power on.
Exit partner_power(const Common& common, const std::string& node);
// FenceAgentAPI "list": the only node that can be fenced from here.
Exit list_partner(const Common& common);
// FenceAgentAPI "monitor": succeeds if a reset order could be sent to the partner now.
Exit fence_monitor(const Common& common);

}  // namespace hapair::cli
