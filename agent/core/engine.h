// The agent's thinking, whole and pure: step(now, event) gives what to make durable, what to do, what to tell.
//
// The contract with the shell around it:
//  - `persist` is written whole before anything that rests on it: the engine never gives a command that rests on a
//  state
//    which it was not told to be durable (event Durable). The shell may write and run commands in any order.
//  - `publish` true: publish block() on the status page. It shows durable epochs only.
//  - Commands are run in order as far as they are of one kind; each RunAction, StartFence and QueryPower is answered
//  once.
//  - Records are told in order.
//  - next_wakeup(): step(now, Tick{}) is due then, if nothing else comes first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "agent/core/arbiter/ownership_ballot.h"
#include "agent/core/arbiter/ownership_look.h"
#include "agent/core/arbitration.h"
#include "agent/core/commands/cluster_commands.h"
#include "agent/core/commands/command_router.h"
#include "agent/core/commands/confirm_down_command.h"
#include "agent/core/commands/giveback_command.h"
#include "agent/core/commands/inhibition_commands.h"
#include "agent/core/commands/takeover_command.h"
#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_history.h"
#include "agent/core/fencing/fence_limit.h"
#include "agent/core/fencing/power_poll.h"
#include "agent/core/fencing/tie_break.h"
#include "agent/core/flow/claim_driver.h"
#include "agent/core/flow/fence_driver.h"
#include "agent/core/flow/fence_rules.h"
#include "agent/core/flow/partner_follower.h"
#include "agent/core/flow/poison_handler.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/reconciler.h"
#include "agent/core/flow/record_driver.h"
#include "agent/core/flow/shutdown.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/cluster_messages.h"
#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/ownership/permit.h"
#include "agent/core/partner/disk_contact.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/partner/publisher.h"
#include "agent/core/partner/silence.h"
#include "agent/core/placement/pacemaker_placement.h"
#include "agent/core/placement/pair_placement.h"
#include "agent/core/placement/placement.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/core/status/advisor.h"
#include "agent/core/status/node_status.h"
#include "agent/core/status/verdict_explainer.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"
#include "ccm/wire/poison.h"
#include "heartbeat/local_health.h"
#include "heartbeat/sighting.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

class Engine {
 public:
  explicit Engine(EngineConfig config);

  EngineOutput step(Instant now, const Event& event);
  // What the wall clock shows, told again before each step: it may be set at any time.
  void tell_wall(Instant now, WallTime wall) { lifecycle_.set_wall(now, wall); }
  [[nodiscard]] std::optional<Instant> next_wakeup() const;

  [[nodiscard]] ccm::AgentBlockLayout block() const { return publisher_.block(); }
  [[nodiscard]] NodeState node_state() const { return status_.state(); }
  [[nodiscard]] NodeReason node_reason() const { return advisor_.node_reason(); }
  [[nodiscard]] const EngineConfig& config() const { return config_; }
  [[nodiscard]] PoolReport pool_report(PoolIndex pool) const { return status_.pool_report(pool); }
  [[nodiscard]] const PoolSequence& sequence(PoolIndex pool) const { return pools_[pool].sequence(); }
  [[nodiscard]] std::vector<InhibitionReport> inhibitions(Instant now) const { return inhibitions_.report(now); }
  [[nodiscard]] const heartbeat::Assessment& assessment() const { return partner_.assessment(); }
  [[nodiscard]] const std::optional<PartnerView>& partner() const { return partner_.view(); }
  [[nodiscard]] const std::optional<FenceReport>& last_fence() const { return history_.last(); }
  // How many times more it fences its partner by itself; nothing where there is no limit, or no device.
  [[nodiscard]] std::optional<std::uint32_t> fences_left(Instant now) const { return limit_.left(now); }
  [[nodiscard]] Duration longest_silence() const { return partner_.silence().longest(); }
  // How much longer than the silence timeout this node would wait before fencing in a split.
  [[nodiscard]] Duration tie_break_delay() const { return split_delay(rules_.tie_break()); }
  [[nodiscard]] bool configuration_differs() const {
    return partner_.configuration_differs();
  }  // as the partner's last page says
  // What the verdict means for this node's next act, in one sentence.
  [[nodiscard]] std::string implication() const { return explainer_.implication(); }
  // What a look at the mailbox disks is held against; nothing: none is due.
  [[nodiscard]] const std::optional<ccm::OwnershipDecision>& lease_decision(PoolIndex pool) const {
    return source_->own_decision(pool);
  }
  // Every page of the partner that carries the session's MAC is to be told, not only one that shows another place.
  [[nodiscard]] bool wants_sighting() const;
  // The partner's agent answers, over the rails or a mailbox disk: it can be asked for a pool, and given one.
  [[nodiscard]] bool hears_partner() const { return partner_.responds(); }
  // After ShutdownAsked: nothing is left to wait for.
  [[nodiscard]] bool may_exit() const { return shutdown_.may_exit(); }
  // Of what is being moved, decided by the policy in force: a sentence; empty: nothing is.
  [[nodiscard]] std::string under_way() const { return status_.under_way(); }
  // Policy, vetoes and the times of resources, from a configuration that is the same in all else. Only while nothing is
  // under way. `anew`: what was given up under the old one is tried again.
  void take_policy(Instant now, const EngineConfig& next, bool anew);

  // How often each row of transitions() was taken.
  [[nodiscard]] const std::vector<std::uint64_t>& rows_taken() const { return driver_.rows_taken(); }

 private:
  // engine.cc: events
  void on(Instant now, const Started& event);
  void on(Instant now, const PartnerAssessed& event);
  void on(Instant now, const PartnerSeen& event);
  void on(Instant now, const LocalStrained& event);
  void on(Instant now, const PartnerBlock& event);
  void on(Instant now, const Durable& event);
  void on(Instant now, const NotDurable& event);
  void on(Instant now, const FenceProgress& event);
  void on(Instant now, const FenceDone& event);
  void on(Instant now, const ActionDone& event);
  void on(Instant now, const OperatorCommand& event);
  void on(Instant now, const VetoDone& event);
  void on(Instant now, const ShutdownAsked& event);
  void on(Instant now, const Tick& event);
  void finish(Instant now);

  // engine_fencing.cc: when the partner is fenced, and whether the answer is believed
  void on(Instant now, const PowerQueried& event);
  void on(Instant now, const FenceDeviceBack& event);

  // engine_lease.cc: this node's leases
  void on(Instant now, const LeaseGround& event);
  void on(Instant now, const OwnershipSeen& event);
  void on(Instant now, const BallotDone& event);

  // engine_quorum.cc: leases on Corosync's quorum
  void on(Instant now, const QuorumSeen& event);

  // engine_poison.cc: the partner has this node stop everything
  void on(Instant now, const Poisoned& event);
  void on(Instant now, const PoisonOver& event);

  // engine_notices.cc: a partner that is heard over mailbox disks alone
  void on(Instant now, const PartnerHeard& event);

  // engine_cluster.cc: a cluster decides which node serves a pool
  void on(Instant now, const ClusterTold& event);

  // engine_pools.cc: the transition table at work
  void settle(Instant now);

  // engine_report.cc: what others see
  void record(Instant now, Severity severity, std::string kind, std::optional<PoolIndex> pool, std::uint64_t decision,
              std::string text, std::vector<std::pair<std::string, std::string>> fields = {});

  [[nodiscard]] const PoolPlan& plan(PoolIndex index) const { return config_.pools[index]; }
  [[nodiscard]] bool at_home(PoolIndex index) const { return plan(index).home == config_.self; }

  EngineConfig config_;
  Outbox out_;
  Lifecycle lifecycle_;
  heartbeat::Strain strain_;
  OwnershipStore store_;
  InhibitionSet inhibitions_;
  PoisonState poison_;
  PartnerTracker partner_;
  DiskContact contact_;
  PartnerOwnership ownership_;
  Publisher publisher_;
  Pools pools_;
  LeaseBasis basis_;
  PartnerLeases partner_leases_;
  std::unique_ptr<LeaseSource> source_;
  LeaseManager leases_;
  FenceCoordinator fence_;
  PowerPoll power_;
  FenceLimit limit_;
  FenceHistory history_;
  std::unique_ptr<Placement> placement_;
  PlannedMoves moves_;
  PoolDriver driver_;
  FenceRules rules_;
  FenceDriver fencing_;
  ClaimDriver claims_;
  PartnerFollower follower_;
  Reconciler reconciler_;
  PoisonHandler poisoning_;
  RecordDriver record_;
  Shutdown shutdown_;
  NodeStatus status_;
  VerdictExplainer explainer_;
  Advisor advisor_;
  TakeoverCommand takeover_;
  GivebackCommand giveback_;
  ConfirmDownCommand confirm_down_;
  InhibitionCommands inhibition_commands_;
  ClusterCommands cluster_commands_;
  CommandRouter commands_;

  bool dirty_ = false;

  WallTime wall_{};
  Instant wall_at_;
};

}  // namespace hapair::agent
