#include "agent/daemon/alert_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/config/pacemaker_config.h"
#include "ccm/version/version.h"

namespace hapair::agent {

namespace {

AlertScope alert_scope(const AgentConfig& config) {
  AlertScope scope{.self = {config.pair.node, name_in_cluster(config, config.pair.node)},
                   .partner = {config.pair.partner, name_in_cluster(config, config.pair.partner)},
                   .pools = {}};
  for (const PoolConfig& pool : config.pools) {
    const auto& resources = config.pacemaker.resources;
    const auto named = std::ranges::find(resources, pool.name.text(), &std::pair<std::string, std::string>::first);
    scope.pools.push_back({pool.name, named == resources.end() ? pool.name.text() : named->second});
  }
  return scope;
}

}  // namespace

AlertService::AlertService(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
                           LogEvent log_event)
    : loop_(loop),
      clock_(clock),
      runner_(runner),
      config_(config),
      log_event_(std::move(log_event)),
      alert_book_(alert_scope(config)),
      pair_alerts_(config.pair.node, config.pair.partner, config.fencing.devices) {
  open_agents();
}

// Alerts never reach the engine. They are unauthenticated, and can be late, repeated or lost.
CommandReply AlertService::take(const ClusterAlert& alert, const std::function<void(Record)>& log) {
  if (config_.arbiter != ArbiterKind::pacemaker) {
    return {.accepted = false,
            .text = fmt::format("this node's arbiter is \"{}\", and Pacemaker alerts need \"arbiter\": \"pacemaker\"; "
                                "remove alert_hapair from the cluster's alerts",
                                text_of(config_.arbiter))};
  }
  AlertBook::Answer answer = alert_book_.take(clock_.now(), clock_.wall_us(), alert);
  for (Record& record : answer.records) log(std::move(record));
  return {.accepted = true, .text = std::move(answer.output_text)};
}

// `logged` becomes invalid at the next event, which this call may cause.
void AlertService::send(const LoggedRecord& logged) {
  if (config_.alerts.empty()) return;
  std::optional<ClusterAlert> alert = pair_alerts_.take(logged.record);
  if (!alert) return;
  alert->wall_us = logged.wall_us;
  alert_agents_.back()->send(*alert);
}

void AlertService::open_agents() {
  // Remove the entries that are idle. A busy one finishes its alerts, and is removed at a later reload.
  std::erase_if(alert_agents_, [](const auto& before) { return before->idle(); });
  alert_agents_.push_back(std::make_unique<AlertAgents>(
      loop_, runner_, config_.alerts, std::string("hapair-") + version(),
      std::vector<std::string>{"/proc/self/exe", "--run-script"},
      [this](const std::string& sentence) { log_event_(Severity::warning, "alert-agent-failed", sentence); }));
}

void AlertService::reconfigure(bool agents_changed) {
  pair_alerts_.know(config_.fencing.devices);
  if (agents_changed) open_agents();
}

void AlertService::describe(control::v1::ClusterAlertCounters& out) const {
  const AlertBook::Counts& counts = alert_book_.counts();
  out.set_recorded(counts.recorded);
  out.set_repeated(counts.repeated);
  out.set_routine(counts.routine);
  out.set_foreign(counts.foreign);
  out.set_left_out(counts.left_out);
}

}  // namespace hapair::agent
