// Carries out a fence that Pacemaker requests through fence_hapair.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/daemon/log_event.h"
#include "agent/daemon/partner_link.h"
#include "agent/proof/fencing/partner_fence.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class ClusterFence {
 public:
  // The references outlive this.
  ClusterFence(sd_event* loop, const Clock& clock, const AgentConfig& config, const Engine& engine, PartnerLink& link,
               LogEvent log_event)
      : loop_(loop), clock_(clock), config_(config), engine_(engine), link_(link), log_event_(std::move(log_event)) {}

  CommandReply begin(const std::string& by, std::chrono::seconds limit);
  void describe(control::v1::StatusReply& reply) const;

 private:
  bool partner_runs_ccm_alone();
  void on_progress(const PoisonUpdate& news);
  void report();

  sd_event* loop_;
  const Clock& clock_;
  const AgentConfig& config_;
  const Engine& engine_;
  PartnerLink& link_;
  LogEvent log_event_;
  PartnerFence partner_fence_{config_.pair.partner};
  EventSource fence_limit_;
};

}  // namespace hapair::agent
