// Calls the configured alert agents (Pacemaker's form): a process a time for each agent, so what one is told comes in
// order and at most kMaxAlertAgents run. They are started when the loop has nothing else to do, one a turn, and where
// their files lie on a file system that does not answer, the loop does not wait for it. What waits for a slow one is
// bounded (kAlertsWaiting); what is above that is dropped. A failure is told once for each agent, until it has
// succeeded again. Nothing waits for them: what is under way when hapaird ends, ends with it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/alerts/cluster_alert.h"
#include "agent/config/pool_config.h"
#include "agent/os/event_source.h"
#include "agent/os/process.h"

namespace hapair::agent {

inline constexpr std::size_t kAlertsWaiting = 32;  // for each agent

class AlertAgents {
 public:
  // A sentence: an agent failed. From the loop, or from inside send().
  using Trouble = std::function<void(const std::string& sentence)>;

  // `loop` and `runner` outlive this. `version`: CRM_alert_version.
  AlertAgents(sd_event* loop, ProcessRunner& runner, std::vector<AlertAgentConfig> configs, std::string version,
              Trouble trouble);
  AlertAgents(const AlertAgents&) = delete;
  AlertAgents& operator=(const AlertAgents&) = delete;

  // Starts nothing itself.
  void send(const ClusterAlert& alert);
  // Nothing waits, and no agent runs.
  [[nodiscard]] bool idle() const;

 private:
  struct Waiting {
    ClusterAlert alert;
    std::uint64_t sequence = 0;
  };
  struct Agent {
    std::deque<Waiting> waiting;
    std::unique_ptr<RunningProcess> running;
    int left_behind = 0;  // the process group of a call that did not end even at SIGKILL; 0: none
    bool told = false;    // that it fails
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
  Trouble trouble_;
  std::vector<Agent> agents_;
  std::uint64_t sequence_ = 0;
  EventSource soon_;
};

}  // namespace hapair::agent
