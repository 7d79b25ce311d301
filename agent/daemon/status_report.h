// Each function fills its part of the reply to `hapair status`.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/daemon/connection_mirror.h"
#include "agent/daemon/partner_link.h"
#include "heartbeat/clock_watch.h"
#include "proto/control.pb.h"

namespace hapair::agent {

void describe_node(const Engine& engine, const AgentConfig& config, Instant now, control::v1::StatusReply& reply);
void describe_ccm(const PartnerLink& link, const AgentConfig& config, const std::string& ccm_problem, Instant now,
                  control::v1::StatusReply& reply);
void describe_local_health(const heartbeat::Strain& strain, const heartbeat::ClockWatch& clocks,
                           control::v1::StatusReply& reply);
void describe_partner(const Engine& engine, const PartnerLink& link, const AgentConfig& config,
                      control::v1::StatusReply& reply);
void describe_pools(const Engine& engine, const std::vector<PoolConfig>& pools, const ConnectionMirror& connections,
                    control::v1::StatusReply& reply);
void describe_recent_fences(const Engine& engine, Instant now, control::v1::StatusReply& reply);
void describe_setup(const AgentConfig& config, control::v1::StatusReply& reply);
void describe_uncovered(const AgentConfig& config, control::v1::StatusReply& reply);

}  // namespace hapair::agent
