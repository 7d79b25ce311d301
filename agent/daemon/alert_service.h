// Alerts in both directions: Pacemaker's go to the event log, and this node's events go to alert agents.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "agent/base/events/record_log.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/daemon/log_event.h"
#include "agent/health/alerts/alert_agents.h"
#include "agent/health/alerts/alert_book.h"
#include "agent/health/alerts/pair_alerts.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class AlertService {
 public:
  // The references outlive this.
  AlertService(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
               LogEvent log_event);

  CommandReply take(const ClusterAlert& alert, const std::function<void(Record)>& log);
  void send(const LoggedRecord& logged);
  void reconfigure(bool agents_changed);
  void describe(control::v1::ClusterAlertCounters& out) const;

 private:
  void open_agents();

  sd_event* loop_;
  const Clock& clock_;
  ProcessRunner& runner_;
  const AgentConfig& config_;
  LogEvent log_event_;
  AlertBook alert_book_;
  PairAlerts pair_alerts_;
  // The last entry is active. Earlier entries finish the alerts that were queued before a reload.
  std::vector<std::unique_ptr<AlertAgents>> alert_agents_;
};

}  // namespace hapair::agent
