// Calls the configured alert agents, which have Pacemaker's interface. Each agent runs one process at a time, so it
// gets its alerts in order. Calls start when the loop is idle, one per iteration, and a hung file system does not block
// the loop. Alerts beyond kAlertsWaiting are dropped. After an agent's failure is logged, further failures are not
// logged until it succeeds again. Running agents are killed when hapaird exits.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "agent/health/alerts/cluster_alert.h"

namespace hapair::agent {

inline constexpr std::size_t kAlertsWaiting = 32;  // for each agent

class AlertAgents {
 public:
  // Reports a failed agent. Called from the loop, or from within send().
  using Trouble = std::function<void(const std::string& sentence)>;

  // `loop` and `runner` must outlive this. `version` becomes CRM_alert_version. `launcher` executes the program that
  // follows it, so that the loop never touches a file system that may hang.
  AlertAgents(sd_event* loop, ProcessRunner& runner, std::vector<AlertAgentConfig> configs, std::string version,
              std::vector<std::string> launcher, Trouble trouble);
  AlertAgents(const AlertAgents&) = delete;
  AlertAgents& operator=(const AlertAgents&) = delete;

  // Only queues the alert.
  void send(const ClusterAlert& alert);
  // No alert is queued, and no agent is running.
  [[nodiscard]] bool idle() const;

 private:
  struct Waiting {
    ClusterAlert alert;
    std::uint64_t sequence = 0;
  };
  struct Agent {
    std::deque<Waiting> waiting;
    std::unique_ptr<RunningProcess> running;
    int left_behind = 0;    // the process group of a call that survived SIGKILL; 0: none
    bool reported = false;  // its failure has been logged
  };
  void start_soon();
  void start_one();
  [[nodiscard]] static bool is_due(const Agent& agent) { return !agent.running && !agent.waiting.empty(); }
  void run_next(std::size_t index);
  void ended(std::size_t index, const ProcessResult& result);
  void fail(std::size_t index, const std::string& why);

  sd_event* loop_;
  ProcessRunner* runner_;
  std::vector<AlertAgentConfig> configs_;
  std::string version_;
  std::vector<std::string> launcher_;
  Trouble trouble_;
  std::vector<Agent> agents_;
  std::uint64_t sequence_ = 0;
  EventSource soon_;
};

}  // namespace hapair::agent
