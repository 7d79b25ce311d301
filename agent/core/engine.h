// All decisions of hapaird, as a pure function: step(now, event) returns what to write, do and log. The engine only
// routes events to the classes below. ARCHITECTURE.md follows a takeover through them.
//
// The contract with the daemon:
//  - No command depends on a write before its Durable event, so writes and commands may run in any order.
//  - If `publish` is set, block() and extension() go on the status page. It shows only epochs that are on disk.
//  - Commands of one kind run in order. Each RunResource, StartFence and QueryPower is answered once.
//  - Records are logged in order.
//  - step(now, Tick{}) is due at next_wakeup(), unless another event comes first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/flow/fence_driver.h"
#include "agent/core/flow/partner_follower.h"
#include "agent/core/flow/poison_handler.h"
#include "agent/core/flow/pool_changer.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/proof_keeper.h"
#include "agent/core/flow/reconciler.h"
#include "agent/core/flow/record_driver.h"
#include "agent/core/flow/shutdown.h"
#include "agent/core/flow/standby_probe.h"
#include "agent/core/flow/start_gate.h"
#include "agent/core/flow/stop_recovery.h"
#include "agent/core/flow/storage_watch.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/status/advisor.h"
#include "agent/core/status/node_status.h"
#include "agent/core/status/verdict_explainer.h"
#include "agent/core/view/life_evidence.h"

namespace hapair::agent {

class Engine {
 public:
  explicit Engine(const EngineConfig& config);
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  EngineOutput step(Instant now, const Event& event);
  // Called before each step, because the wall clock may be set at any time.
  void set_wall_clock(Instant now, WallTime wall) { state_.lifecycle.set_wall(now, wall); }
  // Applies the policy, vetoes and resource timeouts of an otherwise equal configuration, while under_way() is empty.
  // With `retry_failed`, what failed under the old policy is retried.
  void take_policy(Instant now, const EngineConfig& next, bool retry_failed);
  // Takes only the resource timeouts, at any time.
  void take_timeouts(Instant now, const EngineConfig& next);

  // The next step publishes the block with a new serial.
  void republish() { state_.publisher.republish(); }

  // For tests; see invariants.h.
  [[nodiscard]] std::optional<std::string> broken_invariant() const;
  [[nodiscard]] std::optional<Instant> next_wakeup() const;
  [[nodiscard]] bool may_exit() const { return shutdown_.may_exit(); }
  // The engine needs every authenticated read of the partner's status, not only those that show a change.
  [[nodiscard]] bool gated() const { return state_.basis.gated(); }
  [[nodiscard]] bool wants_sighting() const;

  [[nodiscard]] ccm::AgentBlockLayout block() const { return state_.publisher.block(); }
  [[nodiscard]] ccm::AgentExtensionLayout extension() const { return state_.publisher.extension(); }

  [[nodiscard]] const EngineConfig& config() const { return state_.config; }
  [[nodiscard]] NodeState node_state() const { return agent::node_state(state_); }
  [[nodiscard]] NodeReason node_reason() const { return agent::node_reason(state_); }
  [[nodiscard]] NodeReason pool_reason(PoolIndex pool) const { return agent::pool_reason(state_, pool); }
  [[nodiscard]] std::string under_way() const { return agent::under_way(state_); }
  [[nodiscard]] bool turns_fixed() const { return state_.rules.turns_fixed(); }
  [[nodiscard]] PoolReport pool_report(PoolIndex pool) const { return agent::pool_report(state_, pool); }
  [[nodiscard]] const PoolSequence& sequence(PoolIndex pool) const { return state_.pools[pool].sequence(); }
  [[nodiscard]] std::vector<InhibitionReport> inhibitions(Instant now) const { return state_.inhibitions.report(now); }
  [[nodiscard]] const heartbeat::Assessment& assessment() const { return state_.partner.assessment(); }
  [[nodiscard]] const std::optional<PartnerView>& partner() const { return state_.partner.view(); }
  [[nodiscard]] bool partner_too_old() const { return state_.partner.too_old(); }
  [[nodiscard]] bool hears_partner() const { return state_.partner.responds(); }
  [[nodiscard]] bool partner_known_down() const { return state_.partner.proven_down(); }
  [[nodiscard]] std::string_view partner_life_evidence() const { return life_evidence(state_); }
  [[nodiscard]] bool partner_wants_fence() const { return state_.partner.wants_fence(); }
  [[nodiscard]] bool storage_unchecked() const { return keeper_.faults().node != 0; }
  [[nodiscard]] bool record_unwritable() const { return state_.store.failing(); }
  [[nodiscard]] const StandbyDirectives& standby() const { return state_.store.wanted().standby; }
  [[nodiscard]] bool standby_stored() const { return agent::standby_stored(state_); }
  [[nodiscard]] bool changing_pools() const { return changer_.active(); }
  [[nodiscard]] bool configuration_differs() const { return state_.partner.configuration_differs(); }
  [[nodiscard]] Duration longest_silence() const { return state_.partner.silence().longest(); }
  [[nodiscard]] const std::optional<FenceReport>& last_fence() const { return state_.history.last(); }
  [[nodiscard]] std::optional<std::uint32_t> fences_left(Instant now) const { return state_.limit.left(now); }
  [[nodiscard]] std::ptrdiff_t recent_fences(Instant now) const { return state_.limit.recent(now); }
  // How much longer than the silence timeout this node would wait before it fences an unreachable partner.
  [[nodiscard]] Duration tie_break_delay() const {
    return state_.signs.agreed() ? Duration{} : split_delay(state_.rules.tie_break());
  }
  [[nodiscard]] const std::vector<std::uint64_t>& rows_taken() const { return driver_.rows_taken(); }

 private:
  void route(Instant now, const Event& event);
  void on_verdict(Instant now, const PartnerAssessed& event);
  void on_block(Instant now, const PartnerBlock& block);
  void on_copy(Instant now, const CopySeen& seen);
  void on_lease_preconditions(Instant now, const LeasePreconditions& preconditions);
  void on_tick(Instant now);
  // The phases that follow every event.
  void observe(Instant now);
  void prove(Instant now);
  void act(Instant now);
  void guard(Instant now);
  void follow_copies();
  void log_isolation(Instant now);

  // Each member refers only to members declared above it.
  EngineState state_;
  PoolDriver driver_{state_,       state_.pools,       state_.ownership, state_.source(),
                     state_.power, state_.placement(), state_.moves};
  StandbyProbe standby_{state_, driver_};
  StorageWatch storage_{state_, driver_};
  StorageKeeper keeper_{state_, driver_};
  StartGate gate_{state_, keeper_, driver_};
  FenceDriver fencing_{state_,       state_.out,     state_.partner,    state_.fence, state_.power,
                       state_.limit, state_.history, state_.node_lease, state_.waits, driver_};
  ProofKeeper proofs_{state_, state_.out, state_.store, state_.partner};
  PartnerFollower follower_{state_, state_.out, state_.store, state_.ownership, state_.moves, driver_};
  StopRecovery stops_{state_, state_.out, state_.evacuation, state_.basis, state_.resets, driver_};
  Reconciler reconciler_{state_,  state_.out, state_.source(), state_.placement(), state_.moves, state_.waits,
                         driver_, follower_,  stops_};
  PoisonHandler poisoning_{state_, state_.out, state_.store, state_.poison, state_.partner, state_.fence, driver_};
  RecordDriver record_{state_, state_.out, state_.store, driver_};
  Shutdown shutdown_{state_, state_.out, state_.lifecycle, driver_, poisoning_, stops_};
  PoolChanger changer_{state_,         state_.config, state_.out, state_.store, state_.inhibitions,
                       state_.partner, standby_,      driver_};
  std::vector<std::optional<std::uint64_t>> connections_ =
      std::vector<std::optional<std::uint64_t>>(state_.pools.size());
  bool isolation_logged_ = false;
};

}  // namespace hapair::agent
