// The state machine of one pool. It takes the rows of the transition table, and carries out what entering a state means
// for the ownership record and the resources.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/ownership/permit.h"
#include "agent/core/ownership/storage_proof.h"
#include "agent/core/pool/pool_failures.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/core/pool/storage_check.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// Why a pool was claimed, which decides what withdraws the claim.
enum class ClaimCause : std::uint8_t {
  verdict,    // withdrawn when the verdict no longer allows a takeover, unless a reboot is the proof
  operator_,  // withdrawn when the partner is seen alive or booting
  request,    // the partner failed during an operator's request; withdrawn like `verdict`
  force,      // never withdrawn: the operator knows that the partner may be healthy
};

struct Claim {
  ClaimCause cause = ClaimCause::verdict;
  bool made_in_silence = false;
  bool fence_failed = false;  // fencing failed, so wait for the partner's lease to expire
  Instant written_at;

  [[nodiscard]] bool automatic() const { return cause == ClaimCause::verdict || cause == ClaimCause::request; }
};

enum class ClusterOrder : std::uint8_t { none, promoted, demoted };

// What the guards and entry actions need to know from outside the pool.
struct PoolFacts {
  Instant now{};
  ClusterOrder order = ClusterOrder::none;
  bool shutting_down = false;
  bool hands_over = false;
  bool in_maintenance = false;
  bool takeover_inhibited = false;
  bool stop_wanted = false;
  bool barred = false;                // see InhibitionSet::bars()
  std::optional<bool> pinned_here{};  // empty if the pool is not pinned
  bool partner_in_standby = false;
  bool copy_eligible = true;
  bool only_copy_here = false;
  bool poisoned = false;
  bool partner_responds = false;
  bool evacuating = false;
  bool partner_can_take = false;
  bool may_claim_unsettled = false;
  bool partner_proven_down = false;
  bool partner_failed = false;  // it reports that the pool failed there
  bool partner_silent = false;
  bool partner_runs_above = false;
  bool partner_obeyed_poison = false;  // the partner confirmed the last fence by obeying poison
  bool lease_expired = false;          // it runs only under a lease, and has none now
  bool lease_claimed = false;          // it runs only under a lease, and the partner has committed a claim
  Epoch epoch_to_claim{};
  std::uint64_t next_serial = 0;  // the serial of this node's next status
  std::optional<Duration> offer_timeout{};
  std::string_view channel{};  // how the partner's status arrived; empty for a rail
};

enum class StopCause : std::uint8_t {
  none,
  request,
  giveback,
  network,
  evacuation,
  shutdown,
  failure,
  superseded,
  stray,
  lease,
  poison,
  cluster,
  operator_stop,
};

// The pool was healthy when the stop began, and may be served here again.
inline bool is_planned(StopCause cause) {
  return cause == StopCause::request || cause == StopCause::giveback || cause == StopCause::network;
}

struct Trigger {
  PoolEvent event = PoolEvent::durable;
  std::uint64_t decision = 0;
  std::optional<TakeoverPermit> permit{};  // required for a row into `acquiring`
};

// A start that the sequence has asked for, and that has no StorageProof yet.
struct WaitingStart {
  std::size_t resource = 0;
  Duration timeout{};
  Instant since;
};

class PoolMachine {
 public:
  PoolMachine(const EngineConfig& config, Outbox& out, OwnershipStore& store, PoolIndex index);

  // Takes the first row whose guard holds, or returns nullptr. After a transition, run_entry_actions() must follow.
  const Transition* fire(Instant now, Trigger trigger, const PoolFacts& facts);
  [[nodiscard]] bool handles(PoolEvent event) const;
  [[nodiscard]] bool holds(Guard guard, const PoolFacts& facts) const;

  // These run resource actions, and return the event to fire when a sequence has finished.
  std::optional<PoolEvent> run_entry_actions(Instant now);
  std::optional<PoolEvent> probe(Instant now);
  std::optional<PoolEvent> tick(Instant now) { return apply(now, sequence_.tick(now)); }
  std::optional<PoolEvent> on_action_done(Instant now, const ActionDone& done);
  std::optional<PoolEvent> on_storage_checked(Instant now, const StorageChecked& result);
  void check_storage(StorageCheck::Purpose purpose);
  // These end a waiting start. `late`: it has waited for a disk, so the partner may have taken the pool meanwhile.
  void release_start(std::size_t resource, const StorageProof& proof, bool late);
  std::optional<PoolEvent> withdraw_start(Instant now, std::size_t resource, const std::string& refusal);
  void set_foreign_storage(std::vector<StorageKey> keys) { foreign_storage_ = std::move(keys); }
  // Replaces run_entry_actions() in `starting` when a start would not be safe. Fails the start.
  PoolEvent refuse_start(std::string why);
  void inspect(Instant now, std::size_t resource) { apply(now, sequence_.inspect(now, resource)); }
  // For an operator's request or a reload. `call` runs one of PoolSequence's actions.
  template <class Call>
  std::optional<PoolEvent> with_sequence(Instant now, Call call) {
    return apply(now, call(sequence_));
  }
  // These return the event to fire if the pool waited for that write.
  std::optional<PoolEvent> on_written(Instant now, std::uint64_t generation);
  std::optional<PoolEvent> on_write_failed(std::uint64_t generation);
  void on_disk_recovered();

  void begin(Instant now) { since_ = now; }
  void explain(std::string reason) { reason_ = std::move(reason); }
  void open_decision(Instant now, std::uint64_t decision);
  // Moves the pool to another decision, but keeps the start time of the current one.
  void join_decision(std::uint64_t decision) { decision_ = decision; }
  void set_monitored(bool monitored) { sequence_.set_watched(monitored); }
  void set_stop_can_help(bool helps) { sequence_.set_stop_can_help(helps); }
  // The partner cannot mount the pool while this node holds it, so the evidence lasts while it `responds`.
  void set_partner_unmounted(bool seen, bool responds) {
    partner_unmounted_ = seen || (partner_unmounted_ && responds && held_here() && !claims());
  }
  void take_times(Instant now) {
    sequence_.take_times(now, config_.pools[index_].resources, config_.pools[index_].limits);
  }
  // Returns true once, when the state has lasted as long as it may.
  bool take_timeout(Instant now);
  // Makes a stop in progress count as caused by the poison order, so the pool is not released.
  void stop_for_poison();
  // Call when the lease has ended. A stop waits for running starts, which may take longer than the watchdog allows.
  void hurry_starts();

  // Blocks automatic takeover of the pool until it is allowed again.
  void refuse_takeover() { takeover_refused_ = true; }
  void allow_takeover() { takeover_refused_ = false; }
  void allow_takeover_unless_disk_failed() { takeover_refused_ = takeover_refused_ && disk_refused_; }
  void clear_failure();
  void expire_failures(Instant now);
  // An operator's retry starts the pool even during maintenance.
  void set_start_wanted(bool wanted) { start_wanted_ = wanted; }
  void set_overrides_vetoes(bool overrides) { overrides_vetoes_ = overrides; }
  Claim& claim() { return claim_; }

  [[nodiscard]] const EngineConfig& config() const { return config_; }
  [[nodiscard]] PoolState state() const { return state_; }
  template <class... States>
  [[nodiscard]] bool in(States... states) const {
    return ((state_ == states) || ...);
  }
  [[nodiscard]] bool at_home() const { return at_home_; }
  [[nodiscard]] Instant since() const { return since_; }
  [[nodiscard]] const std::string& reason() const { return reason_; }
  [[nodiscard]] std::uint64_t decision() const { return decision_; }
  // In this state, news from the partner starts a new decision.
  [[nodiscard]] bool at_rest() const {
    return in(PoolState::unsettled, PoolState::elsewhere, PoolState::serving, PoolState::failed);
  }
  [[nodiscard]] bool claims() const { return in(PoolState::claiming, PoolState::fencing); }
  // The partner may start the pool, or ask for consent to, in this state.
  [[nodiscard]] bool idle() const {
    return in(PoolState::unsettled, PoolState::elsewhere, PoolState::requesting, PoolState::released);
  }
  // Resources may run in this state.
  [[nodiscard]] bool may_run() const {
    return in(PoolState::probing, PoolState::starting, PoolState::serving, PoolState::stopping, PoolState::failed);
  }
  // The record names this node as the owner, and a release could be written.
  [[nodiscard]] bool can_offer() const { return store_.wanted(index_).owner == config_.self && !store_.failing(); }
  // True if this node holds the pool, so the partner cannot have it.
  [[nodiscard]] bool held_here() const { return store_.wanted(index_).held; }
  [[nodiscard]] bool has_running_resources() const;
  // A resource is not stopped, or the storage is not known to be free.
  [[nodiscard]] bool anything_runs() const;
  // Something that hapair did not start was found using the pool here.
  [[nodiscard]] bool used_by_others() const { return idle() && (storage_.in_use() || sequence_.any_stray()); }
  // True if a start would add a second writer. A stray resource does not count, because a start stops it first.
  [[nodiscard]] bool has_other_writer() const { return idle() && storage_.in_use() && !sequence_.any_stray(); }
  // True if the storage is in use although the pool has not served here yet, for example by an operator's fsck.
  [[nodiscard]] bool blocked_by_other_user() const { return storage_.in_use() && !served_; }
  [[nodiscard]] const StorageCheck& storage() const { return storage_; }
  // Why the last start or stop failed, or a resource was lost.
  [[nodiscard]] std::string failure() const { return failure_.empty() ? sequence_.failure() : failure_; }
  [[nodiscard]] const PoolSequence& sequence() const { return sequence_; }
  [[nodiscard]] const Claim& claim() const { return claim_; }
  // The serial of the status that carries this node's request for consent or for a release.
  [[nodiscard]] std::uint64_t asked_serial() const { return asked_serial_; }
  [[nodiscard]] bool has_timeout() const { return timeout_at_.has_value(); }
  [[nodiscard]] bool awaits_write() const { return awaited_generation_ != 0; }
  // Probed, and not started because of maintenance.
  [[nodiscard]] bool held_back() const { return held_back_; }
  // Probed, and not started before there is a lease.
  [[nodiscard]] bool awaits_lease() const { return awaits_lease_; }
  // Probed, and not started before the pause after its failure is over.
  [[nodiscard]] bool awaits_retry() const { return awaits_retry_; }
  [[nodiscard]] bool start_postponed() const { return held_back_ || awaits_lease_ || awaits_retry_; }
  [[nodiscard]] bool failed_here() const { return failures_.marked() || write_failed_ || sequence_.any_unusable(); }
  // A failure keeps this node from starting the pool now.
  [[nodiscard]] bool backs_off(Instant now) const {
    return write_failed_ || (failed_here() && now < failures_.retry_at());
  }
  [[nodiscard]] const PoolFailures& failures() const { return failures_; }
  // The stop waits for a start that still has its full timeout.
  [[nodiscard]] bool stop_awaits_start() const;
  [[nodiscard]] StopCause stop_cause() const { return stop_cause_; }
  // How often the current stop has ended in the state `failed`.
  [[nodiscard]] int failed_stops() const { return failed_stops_; }
  // True if this hapaird started or adopted the running resources.
  [[nodiscard]] bool has_permit() const { return permit_.has_value(); }
  [[nodiscard]] bool taken_by_fence() const { return permit_ && permit_->kind() == PermitKind::fenced; }
  [[nodiscard]] bool taken_from_absent_partner() const {
    return permit_ && permit_->kind() != PermitKind::held && permit_->kind() != PermitKind::released;
  }
  [[nodiscard]] const std::vector<WaitingStart>& waiting_starts() const { return waiting_starts_; }
  [[nodiscard]] bool takeover_refused() const { return takeover_refused_; }
  // failed_here() or takeover_refused() is the state disk's fault, and ends when a write succeeds.
  [[nodiscard]] bool disk_refused() const { return disk_refused_; }
  [[nodiscard]] bool overrides_vetoes() const { return overrides_vetoes_; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  static StopCause stop_cause_of(const Transition& row);
  bool postpone_start(Instant now, std::uint64_t decision, const PoolFacts& facts);
  void change_state(Instant now, const Transition& row, const PoolFacts& facts);
  void enter(Instant now, const Transition& row, const PoolFacts& facts);
  std::optional<PoolEvent> apply(Instant now, const PoolSequence::Output& output);
  void run_action(Instant now, const RunAction& run);
  [[nodiscard]] DiskCare disk_care(ResourceAction action) const;
  [[nodiscard]] bool reservation_failed() const;
  bool take_write(std::uint64_t generation);
  [[nodiscard]] bool may_have_started() const;
  void drop_permit();

  const EngineConfig& config_;
  Outbox& out_;
  OwnershipStore& store_;
  PoolIndex index_;
  PoolSequence sequence_{config_.pools[index_].resources, config_.pools[index_].limits};
  bool at_home_ = config_.at_home(index_);
  PoolState state_ = PoolState::probing;
  Instant since_;
  std::string reason_;
  std::uint64_t decision_ = 0;
  Instant decided_at_;
  std::optional<TakeoverPermit> permit_;
  bool served_ = false;  // the pool has served since this node last acquired it
  bool partner_unmounted_ = false;
  StorageCheck storage_;
  std::vector<WaitingStart> waiting_starts_;
  std::vector<StorageKey> foreign_storage_;
  std::string failure_;  // a failure that no single resource caused
  Claim claim_;
  StopCause stop_cause_ = StopCause::none;
  std::optional<Instant> timeout_at_;
  std::uint64_t awaited_generation_ = 0;
  std::uint64_t asked_serial_ = 0;
  bool held_back_ = false;
  bool awaits_lease_ = false;
  bool start_wanted_ = false;
  bool starts_hurried_ = false;
  bool skips_probe_ = false;  // the stop was just confirmed, and the watchdog leaves no time for slow monitors
  bool overrides_vetoes_ = false;
  bool awaits_retry_ = false;
  PoolFailures failures_;
  int failed_stops_ = 0;
  bool write_failed_ = false;
  // The partner's reservation may still be on the disks. A pool that stops now is not kept, because only a new permit
  // could remove that.
  bool must_take_disks_ = false;
  bool takeover_refused_ = false;
  bool disk_refused_ = false;
};

using Pools = std::vector<PoolMachine>;
Pools make_pools(const EngineConfig& config, Outbox& out, OwnershipStore& store);

template <class... States>
bool any_in(const Pools& pools, States... states) {
  return std::ranges::any_of(pools, [=](const PoolMachine& pool) { return pool.in(states...); });
}

}  // namespace hapair::agent
