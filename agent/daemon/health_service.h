// Keeps the pair's health: collects this node's faults, exchanges reports with the partner, and logs changes.
#pragma once

#include <functional>
#include "agent/core/engine.h"
#include "agent/daemon/fence_service.h"
#include "agent/daemon/history_service.h"
#include "agent/daemon/hold_service.h"
#include "agent/daemon/node_checks.h"
#include "agent/daemon/partner_link.h"
#include "agent/daemon/pool_services.h"
#include "agent/daemon/report_exchange.h"
#include "agent/health/health_changes.h"

namespace hapair::agent {

class HealthService {
 public:
  struct Sources {
    const AgentConfig& config;
    const Engine& engine;
    const PartnerLink& link;
    const PoolServices& pools;
    const FenceService& fencing;
    const HoldService& holds;
    const HistoryService& history;
  };
  struct Outputs {
    std::function<void(const Event&)> step;
    std::function<void(Record)> log;
    LogEvent log_event;
    ReportExchange::Send send_report;
  };

  // The references outlive this.
  HealthService(sd_event* loop, const Clock& clock, ProcessRunner& runner, Sources sources, std::string key_fingerprint,
                Outputs outputs);

  // Call before the engine starts, so that its first status says that nothing has been checked yet.
  void announce_start();
  // Call at the start, and after each reload.
  void configure();
  void set_state_disk_full(bool full) { state_disk_full_ = full; }
  void recheck() { checks_.hurry(); }
  // Gives the engine this node's faults, if they have changed.
  void update_faults();
  // Call every second, with the status but for its health. `probed`: no probe is under way.
  control::v1::Health poll(const control::v1::StatusReply& status, bool probed);
  [[nodiscard]] control::v1::NodeReport partner_report() const { return reports_.partner_report(clock_.now()); }
  void take_report(const control::v1::NodeReport& report) { reports_.take(clock_.now(), report); }

  [[nodiscard]] control::v1::Health assess(const control::v1::StatusReply& status);

 private:
  [[nodiscard]] LocalFacts local_facts() const;
  [[nodiscard]] bool briefly_silent(const control::v1::StatusReply& status) const;

  const Clock& clock_;
  Sources sources_;
  Outputs outputs_;
  NodeChecks checks_;
  ReportExchange reports_;
  HealthChanges changes_;
  control::v1::Health last_;  // the last answer with a live partner
  Instant last_at_;
  bool state_disk_full_ = false;
  bool first_look_done_ = false;  // at the resources and the storage
  bool monitor_slow_ = false;
  NodeFaults extra_faults_;
  NodeFaults faults_;  // as last sent to the engine
};

}  // namespace hapair::agent
