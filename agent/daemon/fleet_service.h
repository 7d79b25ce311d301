// Publishes this node's state to the other pairs in the Corosync cluster, and builds the reply to `hapair fleet`.
#pragma once

#include <memory>

#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/daemon/log_event.h"
#include "agent/proof/corosync/fleet.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class FleetService {
 public:
  // The references outlive this.
  FleetService(const Clock& clock, const AgentConfig& config, const Engine& engine)
      : clock_(clock), config_(config), engine_(engine) {}

  void start(const LogEvent& log_event);
  void publish();
  control::v1::FleetReply describe();

 private:
  const Clock& clock_;
  const AgentConfig& config_;
  const Engine& engine_;
  std::unique_ptr<Fleet> fleet_;  // null unless corosync.fleet is set
};

}  // namespace hapair::agent
