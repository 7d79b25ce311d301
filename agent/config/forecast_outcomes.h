// The outcomes in the forecast's table that depend on the configuration.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/config/forecast.h"
#include "agent/core/fencing/fence_rule.h"

namespace hapair::agent {

// Both nodes are healthy, and Corosync still has its links.
FenceRule rule_in_split(const AgentConfig& config);

}  // namespace hapair::agent

namespace hapair::agent::outcomes {

FailureOutcome partner_down(const AgentConfig& config);
FailureOutcome fence_fails(const AgentConfig& config);
FailureOutcome poisoned(const AgentConfig& config);
FailureOutcome storage_fenced(const AgentConfig& config);
FailureOutcome partner_shuts_down(const AgentConfig& config);
FailureOutcome daemon_lost_under_lease(const AgentConfig& config);
FailureOutcome hapaird_lost(const AgentConfig& config);
FailureOutcome ccmd_lost(const AgentConfig& config);
FailureOutcome stalled(const AgentConfig& config);
FailureOutcome rails_lost(const AgentConfig& config);
FailureOutcome all_links_lost(const AgentConfig& config);
FailureOutcome isolated(const AgentConfig& config);
FailureOutcome partner_and_mailbox_lost(const AgentConfig& config);
FailureOutcome partner_down_in_cluster(const AgentConfig& config);

// After a loss of mains power, a BMC gives no proof.
FailureOutcome mains_lost(const AgentConfig& config);
FailureOutcome both_lose_power(const AgentConfig& config);
FailureOutcome returns_alone(const AgentConfig& config);

}  // namespace hapair::agent::outcomes
