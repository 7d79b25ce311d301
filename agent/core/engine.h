// All decisions of hapaird, as a pure function: step(now, event) returns what to write, do and log. The engine only
// routes events to the classes below. ARCHITECTURE.md follows a takeover through them.
//
// The contract with the daemon:
//  - No command depends on a write before its Durable event, so writes and commands may run in any order.
//  - If `publish` is set, block() goes on the status page. It shows only epochs that are on disk.
//  - Commands of one kind run in order. Each RunResource, StartFence and QueryPower is answered once.
//  - Records are logged in order.
//  - step(now, Tick{}) is due at next_wakeup(), unless another event comes first.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/commands/cluster_commands.h"
#include "agent/core/commands/command_router.h"
#include "agent/core/commands/confirm_down_command.h"
#include "agent/core/commands/giveback_command.h"
#include "agent/core/commands/inhibition_commands.h"
#include "agent/core/commands/takeover_command.h"
#include "agent/core/flow/claim_driver.h"
#include "agent/core/flow/fence_driver.h"
#include "agent/core/flow/fence_rules.h"
#include "agent/core/flow/partner_follower.h"
#include "agent/core/flow/poison_handler.h"
#include "agent/core/flow/pool_changer.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/reconciler.h"
#include "agent/core/flow/record_driver.h"
#include "agent/core/flow/shutdown.h"
#include "agent/core/flow/stop_recovery.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/pool/standby_probe.h"
#include "agent/core/pool/storage_watch.h"
#include "agent/core/status/advisor.h"
#include "agent/core/status/node_status.h"
#include "agent/core/status/verdict_explainer.h"

namespace hapair::agent {

class Engine {
 public:
  explicit Engine(EngineConfig config);
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  EngineOutput step(Instant now, const Event& event);
  // Called before each step, because the wall clock may be set at any time.
  void set_wall_clock(Instant now, WallTime wall) { lifecycle_.set_wall(now, wall); }
  // Applies the policy, vetoes and resource timeouts of an otherwise equal configuration, while under_way() is empty.
  // With `retry_failed`, what failed under the old policy is retried.
  void take_policy(Instant now, const EngineConfig& next, bool retry_failed);
  // Takes only the resource timeouts, at any time.
  void take_timeouts(Instant now, const EngineConfig& next);

  // The next step publishes the block with a new serial.
  void republish() { publisher_.republish(); }

  [[nodiscard]] std::optional<Instant> next_wakeup() const;
  [[nodiscard]] bool may_exit() const { return shutdown_.may_exit(); }
  // The engine needs every authenticated read of the partner's status, not only those that show a change.
  [[nodiscard]] bool wants_sighting() const;
  // What reads of the mailbox disks are compared with; empty if none are due.
  [[nodiscard]] const std::optional<ccm::OwnershipDecision>& lease_decision(PoolIndex pool) const {
    return source_->own_decision(pool);
  }
  [[nodiscard]] ccm::AgentBlockLayout block() const { return publisher_.block(); }

  [[nodiscard]] const EngineConfig& config() const { return config_; }
  [[nodiscard]] NodeState node_state() const { return status_.state(); }
  [[nodiscard]] NodeReason node_reason() const { return advisor_.node_reason(); }
  [[nodiscard]] std::string implication() const { return explainer_.implication(); }
  [[nodiscard]] std::string under_way() const { return status_.under_way(); }
  [[nodiscard]] PoolReport pool_report(PoolIndex pool) const { return status_.pool_report(pool); }
  [[nodiscard]] const PoolSequence& sequence(PoolIndex pool) const { return pools_[pool].sequence(); }
  [[nodiscard]] std::vector<InhibitionReport> inhibitions(Instant now) const { return inhibitions_.report(now); }
  [[nodiscard]] const heartbeat::Assessment& assessment() const { return partner_.assessment(); }
  [[nodiscard]] const std::optional<PartnerView>& partner() const { return partner_.view(); }
  [[nodiscard]] bool hears_partner() const { return partner_.responds(); }
  [[nodiscard]] bool partner_wants_fence() const { return partner_.wants_fence(); }
  [[nodiscard]] bool record_unwritable() const { return store_.failing(); }
  [[nodiscard]] const StandbyDirectives& standby() const { return store_.wanted().standby; }
  [[nodiscard]] bool standby_stored() const { return status_.standby_stored(); }
  [[nodiscard]] bool changing_pools() const { return changer_.active(); }
  [[nodiscard]] bool configuration_differs() const { return partner_.configuration_differs(); }
  [[nodiscard]] Duration longest_silence() const { return partner_.silence().longest(); }
  [[nodiscard]] const std::optional<FenceReport>& last_fence() const { return history_.last(); }
  [[nodiscard]] std::optional<std::uint32_t> fences_left(Instant now) const { return limit_.left(now); }
  // How much longer than the silence timeout this node would wait before it fences an unreachable partner.
  [[nodiscard]] Duration tie_break_delay() const {
    return signs_.agreed() ? Duration{} : split_delay(rules_.tie_break());
  }
  [[nodiscard]] const std::vector<std::uint64_t>& rows_taken() const { return driver_.rows_taken(); }

 private:
  void route(Instant now, const Event& event);
  void on_verdict(Instant now, const heartbeat::Assessment& assessment);
  void on_block(Instant now, const PartnerBlock& block);
  void on_lease_preconditions(Instant now, const LeasePreconditions& ground);
  void on_tick(Instant now);
  void settle(Instant now);

  // Each refers only to those above it.
  EngineConfig config_;
  Outbox out_;
  Lifecycle lifecycle_;
  heartbeat::Strain strain_;
  OwnershipStore store_;
  InhibitionSet inhibitions_;
  DirectiveSet directives_;
  PoisonState poison_;
  Evacuation evacuation_;
  PartnerTracker partner_;
  DiskContact contact_;
  PartnerOwnership ownership_;
  Publisher publisher_;
  Pools pools_;
  StandbyProbe standby_;
  StorageWatch storage_;

  // Leases, fencing and placement.
  LeaseBasis basis_;
  PartnerLeases partner_leases_;
  std::unique_ptr<LeaseSource> source_;
  LeaseManager leases_;
  FenceCoordinator fence_;
  PowerPoll power_;
  FenceLimit limit_;
  ResetLimit resets_;
  FenceHistory history_;
  std::unique_ptr<Placement> placement_;
  ClientNetwork network_;
  DiskSigns signs_;
  PlannedMoves moves_;

  // These fire events at the pools.
  PoolDriver driver_;
  FenceRules rules_;
  FenceDriver fencing_;
  ClaimDriver claims_;
  PartnerFollower follower_;
  StopRecovery stops_;
  Reconciler reconciler_;
  PoisonHandler poisoning_;
  RecordDriver record_;
  Shutdown shutdown_;
  PoolChanger changer_;

  // Reports and commands.
  NodeStatus status_;
  VerdictExplainer explainer_;
  TroubleAdvisor troubles_;
  Advisor advisor_;
  TakeoverCommand takeover_;
  GivebackCommand giveback_;
  ConfirmDownCommand confirm_down_;
  InhibitionCommands inhibition_commands_;
  ClusterCommands cluster_commands_;
  DirectiveCommands directive_commands_;
  ResourceCommands resource_commands_;
  CommandRouter commands_;
};

}  // namespace hapair::agent
