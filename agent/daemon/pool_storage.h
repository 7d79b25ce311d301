// Connects the engine and the resource actions to what the kernel says about the pools' storage.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/base/os/background_poll.h"
#include "agent/base/os/process.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/daemon/conflict_guard.h"
#include "agent/daemon/log_event.h"
#include "agent/daemon/usage_records.h"
#include "agent/rules/config_rules.h"
#include "agent/storage/storage_checker.h"
#include "agent/storage/storage_survey.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PoolStorage {
 public:
  struct Outputs {
    std::function<void(const Event&)> step;
    LogEvent log_event;
    ConflictGuard::MayRunOnPartner may_run_on_partner;
  };

  // The references outlive this.
  PoolStorage(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config, Outputs outputs);

  // Call before the first probe. `held` lists the pools that an earlier hapaird may have left running.
  void start(const std::vector<PoolName>& held);
  void resources_replaced();
  // Called every second.
  void poll();

  // If the check is for a reload, `next` has the pools of the new configuration.
  void check(const CheckStorage& command, const std::vector<PoolConfig>& next);
  // If the action must not run, returns the result to report in its place.
  std::optional<ActionResult> before_action(ResourceId id, ResourceAction action);
  [[nodiscard]] ParameterList corrections(ResourceId id, ResourceAction action);
  void after_action(ResourceId id, ResourceAction action, const ActionResult& result);

  // For a reload: the problems that only the new configuration has, and the storage that it moves between pools.
  [[nodiscard]] std::vector<std::string> problems_in(const AgentConfig& next) const;
  [[nodiscard]] std::vector<ChangePools::Move> moves_in(const AgentConfig& next) const;

  // True if no query of LVM or ZFS is under way, and their answers have been reviewed.
  [[nodiscard]] bool surveyed() const { return survey_.idle() && !awaits_review_; }
  [[nodiscard]] const std::vector<Conflict>& conflicts() const { return guard_.conflicts(); }
  [[nodiscard]] const std::vector<VolatileCache>& volatile_caches() const { return caches_; }
  [[nodiscard]] const ServedStorage& served() const { return served_; }
  // What else `hapair check` would refuse in the active configuration.
  [[nodiscard]] const std::vector<std::string>& other_problems() const { return other_problems_; }

 private:
  struct Review {
    RuleFindings rules;
    std::vector<VolatileCache> caches;
  };

  [[nodiscard]] std::vector<Usage> usages_to_check(PoolIndex pool);
  void watch_exports();
  void review_in_background();
  void log_findings();
  void log_once(Severity severity, const std::string& kind, const std::string& text);

  sd_event* loop_;
  const Clock& clock_;
  const AgentConfig& config_;
  Outputs outputs_;
  UsageRecords records_;
  StorageChecker checker_;
  StorageSurvey survey_;
  ConflictGuard guard_;
  std::vector<VolatileCache> caches_;
  ServedStorage served_;
  std::vector<std::string> other_problems_;
  Instant surveyed_at_;
  std::set<std::string> reported_;
  bool awaits_review_ = false;
  bool exports_changed_ = false;
  EventSource exports_watch_;
  std::optional<BackgroundPoll<Review>> review_;
};

}  // namespace hapair::agent
