#include "agent/health/alerts/alert_agents.h"

#include <algorithm>
#include <utility>

#include "agent/base/os/process_table.h"
#include "agent/base/os/secrets.h"
#include "agent/health/alerts/pair_alerts.h"

namespace hapair::agent {
namespace {

// The URL of a webhook contains its token.
bool recipient_is_secret(const AlertAgentConfig& config) { return config.recipient.contains("://"); }

std::vector<std::string> secrets_of(const AlertAgentConfig& config) {
  std::vector<std::string> secrets = secrets_among(config.options);
  if (recipient_is_secret(config)) secrets.push_back(config.recipient);
  return secrets;
}

}  // namespace

AlertAgents::AlertAgents(sd_event* loop, ProcessRunner& runner, std::vector<AlertAgentConfig> configs,
                         std::string version, std::vector<std::string> launcher, Trouble trouble)
    : loop_(loop),
      runner_(&runner),
      configs_(std::move(configs)),
      version_(std::move(version)),
      launcher_(std::move(launcher)),
      trouble_(std::move(trouble)),
      agents_(configs_.size()) {}

bool AlertAgents::idle() const {
  return std::ranges::all_of(agents_, [](const Agent& agent) { return agent.waiting.empty() && !agent.running; });
}

void AlertAgents::send(const ClusterAlert& alert) {
  ++sequence_;
  for (std::size_t i = 0; i < agents_.size(); ++i) {
    Agent& agent = agents_[i];
    if (agent.waiting.size() >= kAlertsWaiting) {
      fail(i, std::to_string(kAlertsWaiting) + " alerts are already queued for it; new ones are dropped");
      continue;
    }
    agent.waiting.push_back({alert, sequence_});
  }
  start_soon();
}

void AlertAgents::start_soon() {
  if (std::ranges::none_of(agents_, is_due)) return;
  soon_ = call_soon(
      loop_,
      [](sd_event_source*, void* self) {
        static_cast<AlertAgents*>(self)->start_one();
        return 0;
      },
      this);
  sd_event_source_set_priority(soon_.get(), SD_EVENT_PRIORITY_IDLE);
}

void AlertAgents::start_one() {
  const auto due = std::ranges::find_if(agents_, is_due);
  if (due != agents_.end()) run_next(static_cast<std::size_t>(due - agents_.begin()));
  start_soon();
}

void AlertAgents::run_next(std::size_t index) {
  Agent& agent = agents_[index];
  if (agent.left_behind != 0 && group_exists(agent.left_behind)) {
    agent.waiting.clear();
    return fail(index, "its previous call is still blocked in the kernel, so it is not called again");
  }
  agent.left_behind = 0;
  const AlertAgentConfig& config = configs_[index];
  const Waiting next = std::move(agent.waiting.front());
  agent.waiting.pop_front();
  ProcessSpec spec{.argv = launcher_,
                   .environment = alert_environment(next.alert, config, next.sequence, version_),
                   .input = "",
                   .timeout = config.timeout,
                   .what = "alert agent " + config.path};
  spec.argv.push_back(config.path);
  agent.running = runner_->run(std::move(spec), [this, index](const ProcessResult& result) { ended(index, result); });
}

void AlertAgents::ended(std::size_t index, const ProcessResult& result) {
  Agent& agent = agents_[index];
  const auto over = std::move(agent.running);  // keeps the process object alive until this callback returns
  agent.left_behind = result.left_behind;
  if (result.succeeded()) {
    agent.reported = false;
  } else {
    fail(index, objection_of(without_secrets(result, secrets_of(configs_[index])), "it"));
  }
  start_soon();
}

void AlertAgents::fail(std::size_t index, const std::string& why) {
  if (std::exchange(agents_[index].reported, true)) return;
  const AlertAgentConfig& config = configs_[index];
  std::string which = config.recipient.empty() ? "" : " (recipient " + config.recipient + ")";
  if (recipient_is_secret(config)) which = " (alerts[" + std::to_string(index) + "])";
  trouble_("the alert agent " + config.path + which + " failed: " + why +
           ". The alert is in hapair events. Further failures are not logged until it succeeds once. Test it manually, "
           "or correct \"alerts\" in the configuration");
}

}  // namespace hapair::agent
