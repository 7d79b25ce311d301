// The event loop of hapaird. It connects the pure engine with the partner link, the state disk, resources, fence
// devices, the event log and the control socket. The loop owns all state; other threads only pass events in.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/events/record_log.h"
#include "agent/base/events/record_tally.h"
#include "agent/base/os/action_ledger.h"
#include "agent/base/os/event_source.h"
#include "agent/base/os/printable.h"
#include "agent/base/os/process.h"
#include "agent/base/state/state_store.h"
#include "agent/base/state/state_witness.h"
#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/daemon/alert_service.h"
#include "agent/daemon/arbiter_service.h"
#include "agent/daemon/cluster_fence.h"
#include "agent/daemon/control/control_server.h"
#include "agent/daemon/fence_service.h"
#include "agent/daemon/fleet_service.h"
#include "agent/daemon/gate_service.h"
#include "agent/daemon/health_service.h"
#include "agent/daemon/history_service.h"
#include "agent/daemon/hold_service.h"
#include "agent/daemon/identity_service.h"
#include "agent/daemon/partner_link.h"
#include "agent/daemon/pool_services.h"
#include "agent/daemon/relay/relay.h"
#include "agent/daemon/reloader.h"
#include "agent/daemon/replication_service.h"
#include "agent/daemon/resources/vetoes.h"
#include "agent/daemon/service_watchdog.h"
#include "agent/daemon/sign_service.h"
#include "agent/daemon/watchdog_service.h"
#include "agent/proof/pacemaker/cluster_reporter.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/wire/mac.h"
#include "heartbeat/clock_watch.h"
#include "heartbeat/local_health.h"

namespace hapair::agent {

struct AgentParts {
  AgentConfig config;
  BootId boot_id;
  std::uint64_t run_id = 0;  // random for each run, never 0
  std::unique_ptr<RecordLog> log;
  std::vector<Leftover> leftovers;  // actions of an earlier hapaird that were still running
  ccm::Key pair_key{};
};

// The folder of the ActionLedger, which lists running programs. It does not survive a reboot.
std::string ledger_folder(const AgentConfig& config);

class Agent final : public PartnerLinkListener, public ControlHandler {
 public:
  // `loop` and `clock` outlive this.
  Agent(sd_event* loop, const Clock& clock, AgentParts parts);
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // Opens the control socket, registers with ccmd, and starts the engine with the stored state.
  std::expected<void, std::string> start(const CurrentState& current, const StartNotes& notes);
  // For the service manager's stop: hands over as configured, then ends the loop.
  void shut_down(bool stays_stopped);
  // Ends the loop as soon as no pool is moving, and leaves the pools running for the next hapaird.
  void restart();
  // The loop has ended for a reload, and this process must run hapaird again.
  [[nodiscard]] bool restarts_in_place() const { return restarts_in_place_ && !stopping_; }
  [[nodiscard]] bool leaves_pools_running() const;

  // PartnerLinkListener
  void partner_assessed(const heartbeat::Assessment& assessment) override;
  void partner_published(const PartnerBlock& status) override;
  void partner_heard(bool heard, const std::string& channel) override;
  void partner_seen(const heartbeat::Sighting& sighting) override;
  [[nodiscard]] bool partner_sighting_wanted() const override;
  void came_late() override;
  void watchdog_changed(const ccm::WatchdogStanding& standing, const std::optional<Instant>& fed_until) override {
    watchdog_->on_changed(standing, fed_until);
  }
  void own_ccm_changed(bool there, const std::string& why) override;
  void poisoned(const ccm::PoisonOrder& order) override;
  void poison_over(const ccm::PoisonOrder& order) override;

  // ControlHandler
  control::v1::StatusReply status() override;
  void add_clients(control::v1::StatusReply& status) override;
  control::v1::FleetReply fleet() override { return fleet_.describe(); }
  control::v1::RailsReply rails() override;
  control::v1::HistoryReply history(const control::v1::HistoryRequest& request) override {
    return history_.ask(request);
  }
  CommandReply command(const OperatorCommand& command) override;
  CommandReply fence_partner(const std::string& by, std::chrono::seconds limit) override {
    return cluster_fence_.begin(by, limit);
  }
  CommandReply cluster_alert(const ClusterAlert& alert) override {
    return alerts_.take(alert, std::bind_front(&Agent::log, this));
  }
  // Reloads the configuration (agent/config/reload_rules.h). `by` names who asked.
  CommandReply reload(const std::string& by) override { return reloader_.reload(by); }
  CommandReply plan_reload() override { return reloader_.plan(); }
  control::v1::PartnerReply ask_partner(const control::v1::PartnerRequest& request) override;
  void expect_power_off() override { fencing_->expect_power_off(); }
  CommandReply test_fence(const std::string& device) override { return fencing_->test(device); }
  CommandReply record_fence_test(const control::v1::FenceTestRequest& result, const std::string& by) override {
    return fencing_->record_test({printable_line(result.device(), 64), result.passed(), result.target()}, by);
  }
  CommandReply record_watchdog_test(std::optional<Duration> reset, const std::string& by) override {
    return watchdog_->record(reset, by);
  }
  CommandReply drill(const DrillNote& note) override;

 private:
  void step(const Event& event);
  void apply(EngineOutput output);
  void run(const Command& command);
  void discard_record();
  void reset_node();
  void on_disk_health(DiskHealth health);
  void run_resource(const RunResource& command);
  void set_phase(ccm::BootPhase phase);
  void forget_reservations() const;
  void compare_fence_targets();
  void log_event(Severity severity, const std::string& kind, const std::string& text);
  void log(Record record);
  [[nodiscard]] std::string why_not_now() const;
  void take_settings(AgentConfig next, const ConfigChange& change);
  [[nodiscard]] control::v1::StatusReply status_without_health();
  [[nodiscard]] control::v1::StatusReply status_with_health();
  void arm_wakeup();
  void take_leftovers();
  void sample_load();
  void poll_services();
  void update_service_timeout(bool overloaded);
  void log_partner_problem();
  void exit_if_due();
  void step_for_lease(const Event& event);

  sd_event* loop_;
  const Clock* clock_;
  AgentConfig config_;
  BootId boot_id_;
  std::unique_ptr<RecordLog> log_;
  control::v1::Tally tally_;
  StepTimes step_times_;
  Engine engine_;
  std::vector<Leftover> leftovers_;
  SystemProcessRunner runner_;
  PoolServices pools_;
  ReplicationService replication_;
  Vetoes vetoes_;
  PartnerLink link_;
  HistoryService history_;
  SignService signs_;
  std::optional<FenceService> fencing_;  // constructed last, because its constructor may log
  ClusterReporter cluster_;
  ClusterFence cluster_fence_;
  ArbiterService arbiter_;
  GateService gate_;
  FleetService fleet_;
  std::unique_ptr<StateWriter> writer_;
  bool state_disk_full_ = false;
  std::unique_ptr<ControlServer> server_;
  AlertService alerts_;
  EventSource wakeup_;
  EventSource reset_;
  heartbeat::LocalHealth load_;
  ServiceTimeout service_timeout_{configured_service_timeout()};
  heartbeat::ClockWatch clocks_;
  EventSource next_poll_;
  std::optional<CommandReply> reply_;
  std::string ccm_problem_;  // why ccmd is unavailable; otherwise empty
  Instant started_at_;
  std::optional<Instant> fenced_at_;
  bool stopping_ = false;
  bool restarting_ = false;
  std::string partner_problem_;  // as last logged
  bool restarts_in_place_ = false;
  Reloader reloader_;
  Relay relay_;
  IdentityService identities_;
  HoldService holds_;
  std::optional<WatchdogService> watchdog_;  // constructed after fencing_
  std::optional<HealthService> health_;      // constructed after fencing_
};

}  // namespace hapair::agent
