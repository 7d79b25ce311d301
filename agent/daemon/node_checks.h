// Runs this node's background checks: the files, each pool's readiness and space, frame sizes and address conflicts.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>
#include "agent/base/os/background_poll.h"
#include "agent/config/agent_config.h"
#include "agent/daemon/log_event.h"
#include "agent/health/facts.h"
#include "agent/health/file_watch.h"
#include "agent/health/readiness/readiness_watch.h"
#include "agent/health/readiness/space_watch.h"
#include "agent/types/address/address_guard.h"

namespace hapair::agent {

class NodeChecks {
 public:
  struct Outputs {
    std::function<void()> readiness_changed;
    LogEvent log_event;
  };

  // The references outlive this. `key_fingerprint` identifies the storage key in use.
  NodeChecks(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
             std::string key_fingerprint, Outputs outputs);

  // Call at the start, and after each reload.
  void configure();
  // Call every second.
  void poll(const control::v1::StatusReply& status);
  // Adds what this node's pools use to `own`, and checks this node against the partner's report.
  void compare_reports(control::v1::NodeReport& own, const control::v1::NodeReport& partners);
  void hurry() { readiness_.hurry(); }
  // Reads the configuration and key files again if they have changed.
  NodeFaults faults();
  // Without `faults` and what PoolStorage knows.
  [[nodiscard]] LocalFacts facts() const;

 private:
  using LinkPoll = BackgroundPoll<std::vector<LocalFacts::LossyLink>>;

  void on_conflicts(std::vector<AddressConflict> conflicts);

  sd_event* loop_;
  const AgentConfig& config_;
  LogEvent log_event_;
  FileWatch files_;
  ReadinessWatch readiness_;
  SpaceWatch spaces_;
  std::vector<LocalFacts::LossyLink> lossy_links_;
  std::vector<AddressConflict> conflicts_;
  std::vector<std::string> guarded_;  // describes what conflict_poll_ watches
  std::optional<LinkPoll> link_poll_;
  std::optional<ConflictPoll> conflict_poll_;
};

}  // namespace hapair::agent
