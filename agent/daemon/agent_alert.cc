// Alerts in both directions: Pacemaker's go to the event log, and this node's events go to alert agents.
#include <fmt/core.h>

#include "agent/daemon/agent.h"
#include "ccm/version/version.h"

namespace hapair::agent {

// Alerts never reach the engine. They are unauthenticated, and can be late, repeated or lost.
CommandReply Agent::cluster_alert(const ClusterAlert& alert) {
  if (config_.arbiter != ArbiterKind::pacemaker) {
    return {.accepted = false,
            .text = fmt::format("this node's arbiter is \"{}\", and Pacemaker alerts need \"arbiter\": \"pacemaker\"; "
                                "remove alert_hapair from the cluster's alerts",
                                text_of(config_.arbiter))};
  }
  AlertBook::Answer answer = alert_book_.take(clock_->now(), clock_->wall_us(), alert);
  for (Record& record : answer.records) log(std::move(record));
  return {.accepted = true, .text = std::move(answer.said)};
}

// `logged` becomes invalid at the next event, which this call may cause.
void Agent::alert_agents_of(const LoggedRecord& logged) {
  if (config_.alerts.empty()) return;
  std::optional<ClusterAlert> alert = pair_alerts_.take(logged.record);
  if (!alert) return;
  alert->wall_us = logged.wall_us;
  alert_agents_.back()->send(*alert);
}

void Agent::open_alert_agents() {
  // Remove earlier, idle ones now. The current one may be the caller, so it is removed at a later reload.
  std::erase_if(alert_agents_, [](const auto& before) { return before->idle(); });
  alert_agents_.push_back(std::make_unique<AlertAgents>(
      loop_, runner_, config_.alerts, std::string("hapair-") + version(),
      [this](const std::string& sentence) { tell(Severity::warning, "alert-agent-failed", sentence); }));
}

}  // namespace hapair::agent
