// Carries out the engine's fencing commands, and reports the devices' health.
#pragma once

#include <functional>

#include "agent/config/agent_config.h"
#include "agent/core/model/partner_view.h"
#include "agent/daemon/partner_link.h"
#include "agent/proof/fencing/bmc_check.h"
#include "agent/proof/fencing/device_tests.h"
#include "agent/proof/fencing/fence_monitor.h"
#include "agent/proof/fencing/fencer.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class FenceService {
 public:
  struct Outputs {
    std::function<void(const Event&)> step;
    std::function<void(Record)> log;
    Fencer::SyncEvents sync_events;
  };

  // All pointers and references must outlive this.
  FenceService(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config, PartnerLink& link,
               Outputs outputs);

  void start_round(StartFence how);
  void cancel_round(CancelFence how) { fencer_.cancel(how.withdraw_poison); }
  void abandon_round() { fencer_.abandon(); }
  void query_power() { monitor_.query_power(); }
  void restore_power();
  // Call after config.fencing has changed, and only while at_rest().
  void reconfigure() {
    monitor_.configure(config_->fencing.devices);
    bmcs_.configure();
    tests_.apply();
  }
  // Call about once a second, with the partner's recent report.
  void check_targets(const std::optional<PartnerView>& partner, const control::v1::NodeReport& report);
  CommandReply record_test(const DeviceTestResult& result, const std::string& by);
  CommandReply test(const std::string& device);
  void partner_changed();
  void compare_targets(const FenceTargets& partner) { monitor_.compare_targets(partner); }
  void expect_power_off() { monitor_.expect_power_off(); }
  void save_memory(const BootId& boot, const BootMemory& memory) const;
  [[nodiscard]] BootMemory load_memory(const BootId& boot) const;

  [[nodiscard]] TrustStore& store() { return store_; }
  void describe_machine(control::v1::NodeReport& report) const;
  [[nodiscard]] bool at_rest() const { return fencer_.at_rest(); }
  // True if one level of power devices last read "off", and hapair is not about to switch the partner on.
  [[nodiscard]] bool partner_stays_off() const;
  // Bits of NodeFaults::node.
  [[nodiscard]] std::uint16_t faults() const;
  void describe(control::v1::StatusReply& reply) const;

 private:
  void log(Severity severity, std::string kind, std::string text, ParameterList fields = {}) const;
  void log_step(const FenceStep& step) const;
  void log_health(const FenceDevice& device) const;
  [[nodiscard]] Presence presence() const;

  const Clock* clock_;
  const AgentConfig* config_;
  PartnerLink* link_;
  Outputs outputs_;
  TrustStore store_;
  PowerOnRecord power_on_;
  FenceMonitor monitor_;
  Fencer fencer_;
  BmcCheck bmcs_;
  DeviceTests tests_;
  std::uint16_t machine_ = own_machine_tag();
  bool awaits_identity_ = false;  // the partner is about to report its machine
};

}  // namespace hapair::agent
