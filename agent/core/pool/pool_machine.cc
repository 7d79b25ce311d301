#include "agent/core/pool/pool_machine.h"

#include <array>
#include <chrono>

#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/resource_plan.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

// The time allowed for a handover request in addition to the partner's veto and stop timeouts.
constexpr Duration kRequestMargin = std::chrono::seconds(5);

// Sums the stop timeouts, because the resources may have to stop one after the other.
Duration request_timeout(const PoolPlan& plan) {
  Duration timeout = plan.vetoes_time + kRequestMargin;
  for (const ResourcePlan& resource : plan.resources) timeout += resource.stop_timeout;
  return timeout;
}

ClaimCause claim_cause_of(const Transition& row) {
  if (row.event == PoolEvent::operator_force) return ClaimCause::force;
  if (row.event == PoolEvent::operator_takeover) return ClaimCause::operator_;
  return row.from == PoolState::requesting ? ClaimCause::request : ClaimCause::verdict;
}

PoolEvent event_of(SequenceOutcome outcome) {
  switch (outcome) {
    case SequenceOutcome::all_running:
      return PoolEvent::all_running;
    case SequenceOutcome::some_running:
      return PoolEvent::some_running;
    case SequenceOutcome::none_running:
      return PoolEvent::none_running;
    case SequenceOutcome::all_started:
      return PoolEvent::all_started;
    case SequenceOutcome::start_failed:
      return PoolEvent::start_failed;
    case SequenceOutcome::all_stopped:
      return PoolEvent::all_stopped;
    case SequenceOutcome::stop_failed:
      return PoolEvent::stop_failed;
    case SequenceOutcome::resource_lost:
      return PoolEvent::resource_lost;
  }
  return PoolEvent::stop_failed;
}

}  // namespace

Pools make_pools(const EngineConfig& config, Outbox& out, OwnershipStore& store) {
  Pools pools;
  pools.reserve(config.pools.size());
  for (PoolIndex i = 0; i < config.pools.size(); ++i) pools.emplace_back(config, out, store, i);
  return pools;
}

PoolMachine::PoolMachine(const EngineConfig& config, Outbox& out, OwnershipStore& store, PoolIndex index)
    : config_(config), out_(out), store_(store), index_(index) {}

bool PoolMachine::handles(PoolEvent event) const {
  static_assert(kPoolEvents <= 64);
  static const auto kEventsByState = [] {
    std::array<std::uint64_t, kPoolStates> events{};
    for (const Transition& row : transitions())
      events[std::to_underlying(row.from)] |= std::uint64_t{1} << std::to_underlying(row.event);
    return events;
  }();
  return (kEventsByState[std::to_underlying(state_)] >> std::to_underlying(event) & 1U) != 0;
}

const Transition* PoolMachine::fire(Instant now, Trigger trigger, const PoolFacts& facts) {
  const auto rows = transitions();
  const auto row = std::ranges::find_if(rows, [&](const Transition& each) {
    return each.from == state_ && each.event == trigger.event && holds(each.guard, facts);
  });
  if (row == rows.end()) return nullptr;
  if (resumes(*row)) {
    if (row->to == PoolState::starting && postpone_start(now, trigger.decision, facts)) return nullptr;
    trigger.permit =
        TakeoverPermit::from_possession(store_.durable(), config_.pools[index_].name, config_.self, store_.boot_id());
  }
  if (resumes(*row) || row->to == PoolState::acquiring) {
    if (!trigger.permit) return nullptr;
    permit_ = std::move(trigger.permit);
    if (permit_->kind() != PermitKind::held)
      must_take_disks_ = config_.pools[index_].reserves_disks && permit_->kind() != PermitKind::released;
  }
  if ((at_rest() || state_ == PoolState::released) && decision_ != trigger.decision)
    open_decision(now, trigger.decision);
  change_state(now, *row, facts);
  enter(now, *row, facts);
  return &*row;
}

bool PoolMachine::postpone_start(Instant now, std::uint64_t decision, const PoolFacts& facts) {
  if (facts.in_maintenance && !start_wanted_ && !facts.lease_expired) {
    held_back_ = true;
    reason_ = out_.render(msg::PoolWaits{msg::Waiting::maintenance});
    out_.log(now, index_, decision, msg::HeldBack{});
    return true;
  }
  awaits_lease_ = facts.lease_expired;
  awaits_retry_ = !awaits_lease_ && backs_off(now) && !start_wanted_ && !anything_runs();
  if (!awaits_lease_ && !awaits_retry_) return false;
  reason_ = out_.render(msg::PoolWaits{awaits_lease_ ? msg::Waiting::lease : msg::Waiting::retry});
  return true;
}

bool PoolMachine::holds(Guard guard, const PoolFacts& facts) const {
  const PoolDurable& record = store_.wanted(index_);
  const bool owner_here = record.owner == config_.self && record.epoch.value() != 0;
  const bool held_here = owner_here && record.held && !record.released;
  const bool by_cluster = facts.order != ClusterOrder::none;
  const bool paused = backs_off(facts.now) || (failed_here() && facts.in_maintenance);
  const bool may_take = !facts.shutting_down && !paused && !facts.poisoned && !facts.evacuating && !facts.barred &&
                        facts.copy_eligible && facts.order != ClusterOrder::demoted &&
                        (by_cluster || !has_other_writer());
  const bool automatic = config_.policy.automatic_takeover && may_take && !facts.takeover_inhibited;
  switch (guard) {
    case Guard::always:
      return true;
    case Guard::held_here:
      return held_here;
    case Guard::offered_here:
      return owner_here && record.released && !record.earlier_boot;
    case Guard::partners_by_record:
      return record.owner == config_.partner && !record.earlier_boot;
    case Guard::runs_above:
      return facts.partner_runs_above;
    case Guard::home_or_owner_here:
      return (facts.pinned_here.value_or(at_home_) || owner_here || by_cluster || facts.partner_failed ||
              facts.partner_in_standby || facts.only_copy_here) &&
             may_take && !(in(PoolState::elsewhere) && storage_.pending(StorageCheck::Purpose::consent));
    case Guard::owner_here:
      return owner_here;
    case Guard::may_take:
    case Guard::give_back_home:
      return may_take;
    case Guard::automatic_may_take:
      return automatic;
    case Guard::may_claim:
      return automatic && facts.may_claim_unsettled;
    case Guard::partner_proven_down:
      return facts.partner_proven_down && !by_cluster;
    case Guard::retries_here:
      return stop_cause_ == StopCause::failure && held_here && !facts.partner_can_take && !by_cluster &&
             !facts.shutting_down && !facts.lease_claimed && !reservation_failed();
    case Guard::retry_awaited:
      return awaits_retry_;
    case Guard::stop_wanted:
      return facts.stop_wanted;
    case Guard::held_but_stopped:
      return held_here && facts.stop_wanted;
    case Guard::was_stopped:
      return stop_cause_ == StopCause::operator_stop;
    case Guard::held_back:
      return held_back_ && facts.hands_over;
    case Guard::partner_alive:
      return facts.partner_responds;
    case Guard::hands_over:
      return facts.hands_over;
    case Guard::was_superseded:
      return stop_cause_ == StopCause::superseded;
    case Guard::was_stray:
      return stop_cause_ == StopCause::stray;
    case Guard::was_poisoned:
      return stop_cause_ == StopCause::poison;
    case Guard::by_partner:
      return facts.partner_obeyed_poison;
    case Guard::lease_may_return:
      return stop_cause_ == StopCause::lease && held_here && !facts.lease_claimed && !facts.shutting_down;
    case Guard::lease_awaited:
      return awaits_lease_ && !anything_runs();
    case Guard::taker_is_deaf:
      // Ignore whether the partner is ready. An unready partner that keeps asking would cause repeated stops.
      return is_planned(stop_cause_) && held_here && may_take && !facts.partner_responds && !facts.lease_claimed;
    case Guard::taker_in_standby:
      return (stop_cause_ == StopCause::giveback || stop_cause_ == StopCause::network) && held_here && may_take &&
             !by_cluster && facts.partner_in_standby && !facts.lease_claimed;
    case Guard::clusters_held:
      return by_cluster && held_here;
    case Guard::cluster_decides:
      return by_cluster;
    case Guard::clusters_to_give:
      return facts.order == ClusterOrder::demoted && owner_here;
  }
  return false;
}

StopCause PoolMachine::stop_cause_of(const Transition& row) {
  if (row.event == PoolEvent::poisoned) return StopCause::poison;
  if (row.event == PoolEvent::partner_wants) return StopCause::request;
  if (row.event == PoolEvent::giveback_due || row.event == PoolEvent::operator_giveback) return StopCause::giveback;
  if (row.event == PoolEvent::standby) return StopCause::giveback;
  if (row.event == PoolEvent::operator_stop || row.guard == Guard::held_but_stopped) return StopCause::operator_stop;
  if (row.event == PoolEvent::network_lost || row.event == PoolEvent::copy_lost) return StopCause::network;
  if (row.event == PoolEvent::evacuate) return StopCause::evacuation;
  if (row.event == PoolEvent::partner_able) return StopCause::failure;
  if (row.event == PoolEvent::shutdown) return StopCause::shutdown;
  if (row.event == PoolEvent::cluster_demote || row.guard == Guard::clusters_held) return StopCause::cluster;
  if (row.event == PoolEvent::lease_lost) return StopCause::lease;
  if (supersedes(row)) return StopCause::superseded;
  return row.from == PoolState::probing ? StopCause::stray : StopCause::failure;
}

void PoolMachine::change_state(Instant now, const Transition& row, const PoolFacts& facts) {
  timeout_at_.reset();
  awaited_generation_ = asked_serial_ = 0;
  if (may_run()) storage_.cancel();
  held_back_ = awaits_lease_ = awaits_retry_ = starts_hurried_ = false;
  // The pool was served just before the aborted move, so restart it even during maintenance.
  start_wanted_ =
      row.guard == Guard::taker_is_deaf || row.guard == Guard::taker_in_standby || row.event == PoolEvent::roll_back;
  skips_probe_ = row.guard == Guard::lease_may_return;
  if (row.to == PoolState::failed) ++failed_stops_;
  if (row.to != PoolState::failed && row.to != PoolState::stopping && row.to != PoolState::releasing) failed_stops_ = 0;
  if (row.to != row.from) claim_.fence_failed = false;
  state_ = row.to;
  since_ = now;
  reason_ = row.sentence;
  out_.log(now, index_, decision_, msg::StateChanged{row, store_.wanted(index_).epoch, failure()});
  const bool reported = row.event == PoolEvent::partner_wants || row.event == PoolEvent::partner_vetoes ||
                        row.event == PoolEvent::partner_holds || row.event == PoolEvent::superseded;
  if (reported && !facts.channel.empty()) out_.log(now, index_, decision_, msg::ReportedOverDisk{facts.channel});
}

void PoolMachine::enter(Instant now, const Transition& row, const PoolFacts& facts) {
  switch (state_) {
    case PoolState::probing:
      write_failed_ = false;
      return;
    case PoolState::unsettled:
      drop_permit();
      if (std::exchange(must_take_disks_, false) ||
          (row.guard == Guard::partner_proven_down && stop_cause_ == StopCause::failure && reservation_failed()))
        store_.give_up(index_);
      if (row.guard == Guard::was_stopped || row.guard == Guard::stop_wanted || row.guard == Guard::partner_proven_down)
        store_.keep(index_);
      return;
    case PoolState::asking:
      write_failed_ = false;
      asked_serial_ = facts.next_serial;
      return;
    case PoolState::elsewhere:
      drop_permit();
      if (store_.wanted(index_).claim.value() != 0) store_.edit(index_).claim = Epoch();
      return;
    case PoolState::requesting:
      asked_serial_ = facts.next_serial;
      timeout_at_ = now + request_timeout(config_.pools[index_]);
      return;
    case PoolState::claiming:
      claim_.cause = claim_cause_of(row);
      claim_.made_in_silence = facts.partner_silent;
      store_.edit(index_).claim = facts.epoch_to_claim;
      awaited_generation_ = store_.next_generation();
      return;
    case PoolState::acquiring:
      store_.acquire(index_, permit_->epoch());
      awaited_generation_ = store_.next_generation();
      out_.log(now, index_, decision_, msg::PermitIssued{text_of(permit_->kind()), permit_->epoch(), permit_->proof()});
      return;
    case PoolState::starting:
      failures_.unmark();
      return;
    case PoolState::serving:
      failures_.unmark();
      storage_.forget();
      served_ = true;
      out_.log(now, index_, decision_,
               msg::PoolServing{text_of(permit_->kind()), store_.wanted(index_).epoch, now - decided_at_,
                                permit_->kind() == PermitKind::held});
      return;
    case PoolState::stopping:
      if (row.event != PoolEvent::retry_stop) stop_cause_ = stop_cause_of(row);
      if (row.event == PoolEvent::start_failed || row.event == PoolEvent::resource_lost)
        failures_.record(now, config_.policy, config_.pools[index_].limits.failure_timeout);
      return;
    case PoolState::releasing:
      drop_permit();
      if (row.from != PoolState::stopping) check_storage(StorageCheck::Purpose::consent);
      store_.release(index_);
      awaited_generation_ = store_.next_generation();
      return;
    case PoolState::released:
      if (facts.offer_timeout) timeout_at_ = now + *facts.offer_timeout;
      return;
    case PoolState::fencing:
    case PoolState::failed:
      return;
  }
}

bool PoolMachine::stop_awaits_start() const {
  if (!in(PoolState::stopping) || starts_hurried_) return false;
  for (std::size_t i = 0; i < config_.pools[index_].resources.size(); ++i) {
    if (sequence_.status(i).busy == ResourceAction::start) return true;
  }
  return false;
}

void PoolMachine::hurry_starts() {
  if (!stop_awaits_start()) return;
  starts_hurried_ = true;
  for (std::size_t i = 0; i < config_.pools[index_].resources.size(); ++i) {
    if (sequence_.status(i).busy == ResourceAction::start)
      out_.send(HurryAction{{index_, i}, config_.policy.lease_stop / 2});
  }
}

std::optional<PoolEvent> PoolMachine::run_entry_actions(Instant now) {
  if (state_ == PoolState::probing) return skips_probe_ ? PoolEvent::none_running : probe(now);
  if (state_ == PoolState::stopping) {
    storage_.cancel();
    const bool failed = stop_cause_ == StopCause::failure;
    const bool maybe_preempted =
        config_.pools[index_].reserves_disks && (failed || stop_cause_ == StopCause::superseded);
    return apply(now, sequence_.stop(now, failed && failed_stops_ == 0, maybe_preempted));
  }
  if (!in(PoolState::starting, PoolState::serving)) return std::nullopt;
  HAPAIR_CHECK(permit_.has_value(), "no way into this state without a permit");
  if (state_ == PoolState::starting) {
    storage_.forget();
    return apply(now, sequence_.start(now, *permit_));
  }
  if (permit_->kind() == PermitKind::held) return apply(now, sequence_.adopt(now, *permit_));
  return std::nullopt;
}

std::optional<PoolEvent> PoolMachine::probe(Instant now) {
  held_back_ = awaits_lease_ = awaits_retry_ = false;
  storage_.cancel();
  return apply(now, sequence_.probe(now, !store_.wanted(index_).held && !permit_));
}

std::optional<PoolEvent> PoolMachine::on_action_done(Instant now, const ActionDone& done) {
  const bool worked = in(PoolState::serving) && sequence_.steady();
  const PoolSequence::Output output = sequence_.done(now, done.resource.resource, done.action, done.result);
  const bool failed = std::ranges::any_of(output.notes, [](const ResourceNote& note) {
    return note.kind == ResourceNote::Kind::restarting || note.kind == ResourceNote::Kind::failed;
  });
  if (worked && failed) open_decision(now, out_.new_decision());
  return apply(now, output);
}

// The partner may have taken the disks, and only a new permit may take them back.
bool PoolMachine::reservation_failed() const {
  const std::optional<std::size_t> failed = sequence_.failed_resource();
  return failed && *failed < sequence_.plan().size() && sequence_.plan()[*failed].role == ResourceRole::reservation;
}

DiskCare PoolMachine::disk_care(ResourceAction action) const {
  if (action == ResourceAction::start)
    return permit_ && permit_->kind() == PermitKind::held ? DiskCare::partner_may_serve : DiskCare::none;
  if (in(PoolState::stopping) && stop_cause_ == StopCause::superseded) return DiskCare::partner_may_serve;
  if (partner_unmounted_) return DiskCare::none;
  // If the partner goes on giving signs of life, they can tell when this node may take back the disks that it has lost.
  return store_.wanted().pair.signs_tested ? DiskCare::partner_may_serve : DiskCare::keep_fence;
}

void PoolMachine::run_action(Instant now, const RunAction& run) {
  const ResourceId id{index_, run.resource};
  const std::optional<LeaseTerms>& promised = store_.wanted().pair.bound;
  const bool bypasses_gate = promised && promised->gated() && sequence_.plan()[run.resource].bypasses_gate;
  if (run.action == ResourceAction::monitor) {
    out_.send(RunResource::monitor(id, run.timeout));
  } else if (run.action == ResourceAction::stop) {
    out_.send(RunResource::stop(id, run.timeout, disk_care(run.action)));
  } else if (const auto proof = StorageProof::from_plan(config_.pools[index_]); proof && !bypasses_gate) {
    must_take_disks_ &= sequence_.plan()[run.resource].role != ResourceRole::reservation;
    out_.send(proof->start(id, run.timeout, disk_care(run.action)));
  } else {
    waiting_starts_.push_back({run.resource, run.timeout, now});
  }
}

void PoolMachine::release_start(std::size_t resource, const StorageProof& proof, bool late) {
  const auto start = std::ranges::find(waiting_starts_, resource, &WaitingStart::resource);
  must_take_disks_ &= sequence_.plan()[resource].role != ResourceRole::reservation;
  out_.send(proof.start({index_, resource}, start->timeout,
                        late ? DiskCare::partner_may_serve : disk_care(ResourceAction::start)));
  waiting_starts_.erase(start);
}

std::optional<PoolEvent> PoolMachine::withdraw_start(Instant now, std::size_t resource, const std::string& refusal) {
  std::erase_if(waiting_starts_, [resource](const WaitingStart& start) { return start.resource == resource; });
  if (!refusal.empty() && in(PoolState::serving)) open_decision(now, out_.new_decision());
  return apply(now, sequence_.withdraw_start(now, resource, refusal));
}

std::optional<PoolEvent> PoolMachine::apply(Instant now, const PoolSequence::Output& output) {
  for (const std::size_t resource : output.hurried) out_.send(HurryAction{{index_, resource}});
  for (const RunAction& run : output.runs) run_action(now, run);
  for (const ResourceNote& note : output.notes) {
    if (note.kind == ResourceNote::Kind::unusable && !failures_.marked()) failures_.defer(now, config_.policy);
    out_.log(now, index_, decision_,
             msg::ResourceChanged{config_.pools[index_].resources[note.resource], note,
                                  sequence_.status(note.resource).restarts_used});
  }
  if (!output.outcome) return std::nullopt;
  const bool stopped = output.outcome == SequenceOutcome::all_stopped;
  if ((stopped || output.outcome == SequenceOutcome::none_running) && config_.pools[index_].has_storage) {
    check_storage(stopped ? StorageCheck::Purpose::stop : StorageCheck::Purpose::probe);
    return std::nullopt;
  }
  if (!stopped && output.outcome != SequenceOutcome::none_running) failure_.clear();
  return event_of(*output.outcome);
}

void PoolMachine::check_storage(StorageCheck::Purpose purpose) {
  if (!config_.pools[index_].has_storage) return;
  out_.send(CheckStorage{index_, storage_.begin(purpose), purpose == StorageCheck::Purpose::reload, foreign_storage_});
}

std::optional<PoolEvent> PoolMachine::on_storage_checked(Instant now, const StorageChecked& result) {
  const bool was_in_use = storage_.in_use();
  const std::optional<StorageCheck::Purpose> purpose = storage_.finish(now, result);
  if (!purpose || purpose == StorageCheck::Purpose::reload) return std::nullopt;
  if (purpose == StorageCheck::Purpose::stop) {
    if (!storage_.in_use()) return PoolEvent::all_stopped;
    failure_ = out_.render(msg::StorageNotFreed{storage_.holder()});
    return PoolEvent::stop_failed;
  }
  const bool probed = purpose == StorageCheck::Purpose::probe;
  if (probed && storage_.in_use() && may_have_started()) return PoolEvent::some_running;
  if (was_in_use != storage_.in_use()) out_.log(now, index_, 0, msg::StorageUse{storage_.holder()});
  return probed ? std::optional(PoolEvent::none_running) : std::nullopt;
}

// True if hapair may have started the pool here. Storage in use then counts as part of the running pool, which a lease
// must keep covering. If the record was lost, assume that it promised a lease.
bool PoolMachine::may_have_started() const {
  const PoolDurable& record = store_.wanted(index_);
  return record.held || record.leased || (record.owner.empty() && config_.policy.lease_arbiter != LeaseArbiter::none);
}

PoolEvent PoolMachine::refuse_start(std::string why) {
  failure_ = std::move(why);
  return PoolEvent::start_failed;
}

void PoolMachine::drop_permit() {
  permit_.reset();
  served_ = false;
}

bool PoolMachine::take_write(std::uint64_t generation) {
  if (!awaits_write() || awaited_generation_ > generation) return false;
  awaited_generation_ = 0;
  return true;
}

std::optional<PoolEvent> PoolMachine::on_written(Instant now, std::uint64_t generation) {
  if (!take_write(generation)) return std::nullopt;
  if (state_ != PoolState::claiming) {
    out_.log(now, index_, decision_, msg::EpochWritten{store_.durable(index_).epoch, state_ == PoolState::releasing});
    // A start may still have to wait for the lease.
    return state_ == PoolState::releasing ? std::optional(PoolEvent::durable) : std::nullopt;
  }
  // Fire no event: ClaimDriver continues, depending on whether the claim still holds and which proof is available.
  out_.log(now, index_, decision_, msg::ClaimWritten{store_.durable(index_).claim});
  claim_.written_at = now;
  return std::nullopt;
}

std::optional<PoolEvent> PoolMachine::on_write_failed(std::uint64_t generation) {
  if (!take_write(generation)) return std::nullopt;
  store_.roll_back(index_);
  // Block further takeovers, or this node would accept each offer and fail the write in a tight loop.
  if (in(PoolState::claiming, PoolState::acquiring)) {
    disk_refused_ = takeover_refused_ = true;
    write_failed_ |= state_ == PoolState::acquiring;
  }
  return PoolEvent::not_durable;
}

void PoolMachine::on_disk_recovered() {
  if (std::exchange(disk_refused_, false)) write_failed_ = takeover_refused_ = false;
}

void PoolMachine::clear_failure() {
  failures_.clear();
  write_failed_ = takeover_refused_ = false;
}

void PoolMachine::expire_failures(Instant now) {
  if (in(PoolState::stopping, PoolState::failed)) return;
  if (failures_.expire(now)) out_.log(now, index_, 0, msg::FailureExpired{});
}

void PoolMachine::open_decision(Instant now, std::uint64_t decision) {
  decision_ = decision;
  decided_at_ = now;
}

bool PoolMachine::take_timeout(Instant now) {
  if (!timeout_at_ || now < *timeout_at_) return false;
  timeout_at_.reset();
  return true;
}

void PoolMachine::stop_for_poison() {
  if (state_ == PoolState::stopping && stop_cause_ != StopCause::superseded) stop_cause_ = StopCause::poison;
}

bool PoolMachine::anything_runs() const { return storage_.in_use() || storage_.awaited() || has_running_resources(); }

bool PoolMachine::has_running_resources() const {
  for (std::size_t i = 0; i < sequence_.plan().size(); ++i) {
    if (sequence_.status(i).state != ResourceState::stopped) return true;
  }
  return false;
}

void PoolMachine::add_wakeups(Wakeup& wakeup) const {
  wakeup.at(sequence_.next_due());
  wakeup.at(timeout_at_);
  failures_.add_wakeups(wakeup);
}

}  // namespace hapair::agent
