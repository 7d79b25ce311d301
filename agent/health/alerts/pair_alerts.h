// Selects the events that go to alert agents, and converts them to Pacemaker's form. Pure.
//
//   node      the partner is lost (unreachable, hung, panicked or rebooted), or is a member again
//   fencing   a fence of the partner was confirmed or failed; the task is the device's action
//   resource  a pool started here, stopped after that, or could not be stopped; or one of its resources ("pool-a/fs")
//             failed or was restarted
//   attribute the health has changed; the task is the new level
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/policy_config.h"
#include "agent/core/model/model.h"
#include "agent/health/alerts/cluster_alert.h"

namespace hapair::agent {

class PairAlerts {
 public:
  PairAlerts(NodeName self, NodeName partner, const std::vector<FenceDeviceConfig>& devices);
  void know(const std::vector<FenceDeviceConfig>& devices);
  // Empty if the event causes no alert. The alert's time is not set.
  std::optional<ClusterAlert> take(const Record& record);

 private:
  std::optional<ClusterAlert> take_verdict(const Record& record);
  [[nodiscard]] ClusterAlert take_fence(const Record& record) const;
  std::optional<ClusterAlert> take_pool(const Record& record);
  [[nodiscard]] ClusterAlert take_resource(const Record& record) const;
  [[nodiscard]] ClusterAlert resource_alert(std::string resource, std::string task, std::int64_t rc) const;

  NodeName self_;
  NodeName partner_;
  std::map<std::string, std::string> actions_;  // by fence device
  bool lost_ = false;
  // Whether each pool was last reported as running. A pool that is absent may have been reported before a restart.
  std::map<PoolName, bool> runs_;
};

// The environment of one call: CRM_alert_* as in Pacemaker, the agent's options, PATH and LC_ALL. `sequence` counts the
// alerts since hapaird started.
std::vector<std::string> alert_environment(const ClusterAlert& alert, const AlertAgentConfig& agent,
                                           std::uint64_t sequence, const std::string& version);

}  // namespace hapair::agent
