// Connects the engine to the DRBD resources of the replicated pools.
#pragma once

#include <systemd/sd-event.h>
#include <map>
#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/types/drbd/drbd_events.h"
#include "agent/types/drbd/drbd_resource.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class ReplicationService {
 public:
  // The references outlive this.
  ReplicationService(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
                     const Engine& engine, const DrbdResource::Step& step);
  ReplicationService(const ReplicationService&) = delete;
  ReplicationService& operator=(const ReplicationService&) = delete;

  // Reports each copy at once, and then whenever it changes.
  void start();
  DrbdResource& of(PoolIndex pool) { return resources_.at(pool); }
  [[nodiscard]] bool holds_writes() const;
  void describe(control::v1::StatusReply& status, const control::v1::NodeReport& partners) const;

 private:
  void poll();
  void refresh();

  sd_event* loop_;
  const Clock& clock_;
  const Engine& engine_;
  std::map<PoolIndex, DrbdResource> resources_;
  DrbdEvents events_;
  EventSource next_poll_;
};

}  // namespace hapair::agent
