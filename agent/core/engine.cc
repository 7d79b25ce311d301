#include "agent/core/engine.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "agent/core/commands/command_router.h"
#include "agent/core/flow/startup.h"
#include "agent/core/messages/cluster_messages.h"
#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/partner_messages.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/partner/partner_status.h"
#include "agent/core/view/invariants.h"
#include "ccm/base/check.h"
#include "ccm/base/overloaded.h"

namespace hapair::agent {

Engine::Engine(const EngineConfig& config) : state_(config) {
  HAPAIR_CHECK(state_.config.run_id != 0, "the run ID must not be zero");
  state_.publisher.reset(published_view(state_, Instant()));
}

EngineOutput Engine::step(Instant now, const Event& event) {
  if (state_.config.policy.silence > Duration{}) state_.partner.silence().on_step(now, next_wakeup());
  state_.lifecycle.begin_step(now);
  route(now, event);
  // Before the record is loaded, a status would deny this node's epochs, leases and holds.
  if (!state_.lifecycle.started()) return state_.out.take();
  if (state_.lifecycle.active()) {
    observe(now);
    prove(now);
    act(now);
  }
  proofs_.save();
  PublishedView view = published_view(state_, now);
  view.reloading = changer_.unpublished();
  view.shows_life = state_.signs.offered();
  state_.publisher.update(now, std::move(view));
  return state_.out.take();
}

void Engine::route(Instant now, const Event& event) {
  std::visit(
      Overloaded{
          [&](const Started& e) { start_engine(state_, driver_, now, e); },
          [&](const Durable& e) { record_.on_written(now, e.generation); },
          [&](const NotDurable& e) { record_.on_failed(now, e); },
          [&](const PartnerAssessed& e) { on_verdict(now, e); },
          [&](const PartnerSeen& e) { state_.partner.on_sighting(e.sighting); },
          [&](const PartnerBlock& e) { on_block(now, e); },
          [&](const PartnerHeard& e) { state_.partner.on_heard(e.heard, e.channel); },
          [&](const LocalStrained& e) {
            state_.strain = e.strain;
            state_.out.log(now, 0, msg::LocalHealth{state_.strain});
          },
          [&](const StallEnded& e) { state_.partner.on_own_stall(now, e.length); },
          [&](const FenceProgress& e) { state_.out.log(now, state_.partner.decision(), msg::FenceDeviceStep{e.text}); },
          [&](const FenceDone& e) {
            state_.signs.on_fence_done(now);
            fencing_.on_result(now, e.report);
          },
          [&](const PowerQueried& e) { fencing_.on_power_state(now, e); },
          [&](const FenceDeviceBack&) { fencing_.on_device_back(now); },
          [&](const FenceTurnMeasured& e) { state_.config.policy.measured_acting = e.acting; },
          [&](const SignGiven& e) {
            state_.signs.on_given(now, e);
            if (e.result != SignGiven::Result::preempted) return;
            proofs_.on_preempted(now);
            driver_.check_reservations(now);
          },
          [&](const SignsRead& e) { state_.signs.on_read(now, e); },
          [&](const MailboxSeen& e) {
            state_.signs.on_mailbox(now, e);
            state_.basis.set_sharing(e.sharing);
          },
          [&](const CopySeen& e) { on_copy(now, e); },
          [&](const CopyOutdated& e) { state_.outdater.on_done(now, e); },
          [&](const ActionDone& e) {
            keeper_.on_action_done(e);
            driver_.on_action_done(now, e);
          },
          [&](const StorageIdentified& e) { keeper_.on_identified(now, e); },
          [&](const StorageRecordsSaved& e) { state_.storage_records.on_saved(now, e); },
          [&](const PartnerStorageRecords& e) { keeper_.on_partner_records(e.records); },
          [&](const StorageChecked& e) { driver_.on_storage_checked(now, e); },
          [&](const VetoDone& e) { driver_.on_vetoes(now, e); },
          [&](const LeasePreconditions& e) { on_lease_preconditions(now, e); },
          [&](const GateSeen& e) { state_.basis.on_gate(e.covers); },
          [&](const QuorumSeen& e) {
            state_.source().on_quorum_seen(now, e);
            if (e.look.quorate) state_.node_lease.on_check(now, e.look.began);
          },
          [&](const BallotDone& e) { state_.source().on_ballot_done(now, e); },
          [&](const Poisoned& e) { poisoning_.on_order(now, e.order); },
          [&](const PoisonOver& e) { poisoning_.on_withdrawn(now, e.order); },
          [&](const ClusterReported& e) { state_.out.log(now, state_.partner.decision(), msg::ClusterAnswered{e}); },
          [&](const StateDiskSuspect&) {
            if (state_.lifecycle.active()) state_.store.rewrite();
          },
          [&](const OwnPhase& e) {
            state_.publisher.on_own_phase(e.phase);
            if (e.phase == ccm::BootPhase::shutting_down) proofs_.on_shutdown_announced(now);
          },
          [&](const ClientNetworkSeen& e) { state_.network.on_seen(now, e); },
          [&](const ResourceSuspect& e) { driver_.hurry_monitor(now, e); },
          [&](const OperatorCommand& e) {
            run_command({state_, state_.out, driver_, now, e}, state_, standby_, keeper_, changer_.active());
          },
          [&](const ChangePools& e) { changer_.begin(now, e); },
          [&](const FaultsSeen& e) {
            constexpr std::uint16_t kBroken = NodeFaults::kCannotFence | NodeFaults::kFenceDevice;
            state_.fence.set_devices_broken((e.faults.node & kBroken) == kBroken);
            state_.publisher.set_faults(e.faults);
          },
          [&](const ShutdownAsked& e) {
            state_.copies.expect_removal();
            shutdown_.begin(now, e);
          },
          [&](const Tick&) { on_tick(now); },
      },
      event);
}

void Engine::on_verdict(Instant now, const PartnerAssessed& event) {
  const heartbeat::Assessment& assessment = event.assessment;
  const std::optional<heartbeat::Assessment> before = state_.partner.assess(now, assessment);
  if (!before) return;
  state_.history.check_proof(now);
  state_.partner.open_decision(now, before->verdict, event.acknowledged_at);
  state_.partner.update(now);
  for (PoolIndex i = 0; before->verdict != assessment.verdict && i < state_.pools.size(); ++i)
    driver_.allow_takeover(i);
  state_.out.log(now, state_.partner.decision(), msg::Implication{verdict_implication(state_)});
  state_.partner.log_stall(now, before->stalled);
  fencing_.on_verdict(now);
  if (before->verdict != assessment.verdict) driver_.check_reservations(now);
  if (heartbeat::answers(before->verdict) && !heartbeat::answers(assessment.verdict)) keeper_.on_partner_silent();
}

void Engine::on_block(Instant now, const PartnerBlock& block) {
  const PartnerStatus::News news = state_.partner.on_block(now, block);
  if (news == PartnerStatus::News::ignored || news == PartnerStatus::News::too_old) return;
  const bool restarted = news == PartnerStatus::News::restarted;
  if (restarted) state_.source().on_partner_restart();
  state_.inhibitions.follow_partner(now, *state_.partner.view());
  state_.partner.compare_configuration(now, restarted);
}

void Engine::on_copy(Instant now, const CopySeen& seen) {
  // A connection shows that the partner runs, and may have a current copy. The first report counts earlier ones too.
  const std::optional<std::uint64_t> before = std::exchange(connections_[seen.pool], seen.connections);
  if (before ? *before != seen.connections : seen.linked) state_.partner.proof().on_return(now);
  state_.copy_leases.on_seen(seen);
  state_.copies.on_seen(now, seen);
  driver_.update_monitoring(seen.pool);
}

void Engine::on_lease_preconditions(Instant now, const LeasePreconditions& preconditions) {
  const std::uint64_t digest = state_.basis.digest();
  if (state_.basis.update(now, preconditions)) state_.source().check_soon(now);
  // A takeover may have been refused only because the arbiter was not known yet.
  if (state_.basis.digest() == digest || state_.config.policy.fences) return;
  driver_.retry_takeovers();
}

void Engine::on_tick(Instant now) {
  if (state_.lifecycle.offline()) return;
  fencing_.on_tick(now);
  driver_.tick(now);
}

// Brings what is known about the partner, the copies and the operator's orders up to date.
void Engine::observe(Instant now) {
  if (state_.inhibitions.end_expired(now)) driver_.apply_maintenance(now);
  if (state_.partner.view() && state_.placement().decides_takeovers() &&
      state_.directives.follow_partner(now, *state_.partner.view()))
    driver_.apply_maintenance(now);
  state_.contact.update(now);
  state_.partner.update(now);
  if (state_.partner.view()) state_.basis.set_partner_knows_gate(state_.partner.view()->tests_devices);
  state_.network.compare(now);
  state_.publisher.set_storage_faults(keeper_.faults());
}

// Decides what this node may rely on. No pool changes its state here.
void Engine::prove(Instant now) {
  state_.node_lease.follow_revocation(now);
  proofs_.update(now);
  state_.agreement.update(now);
  follow_copies();
  driver_.watch_partner_mounts();
  fencing_.resume(now);
}

// Moves the pools on, and then asks for the proofs that are still missing.
void Engine::act(Instant now) {
  // A poison order and the storage checks come before the pools' rules, which read them, and again afterwards: a pool
  // that has just stopped may complete the order, or need a check.
  poisoning_.obey(now);
  storage_.run(now);
  reconciler_.reconcile(now);
  while (changer_.advance(now)) reconciler_.reconcile(now);
  poisoning_.obey(now);
  while (gate_.run(now)) {
    reconciler_.reconcile(now);
    while (changer_.advance(now)) reconciler_.reconcile(now);
    poisoning_.obey(now);
  }
  state_.write_holds.run(now);
  const std::optional<Contact>& contact = state_.partner.contact().get();
  const bool resumed = contact && contact->ended_at && *contact->ended_at < state_.lifecycle.started_at();
  state_.signs.run(now, state_.write_holds.any_awaits_proof(), resumed);
  fencing_.settle(now);
  state_.outdater.run(now);
  guard(now);
  state_.resets.update(now);
  if (!state_.lifecycle.shutting_down()) standby_.run(now);
  storage_.run(now);
  keeper_.run(now);
  state_.storage_records.run(now);
  state_.publisher.set_storage_faults(keeper_.faults());
  state_.placement().notify_cluster(now);
  log_isolation(now);
  record_.flush(now);
  state_.publisher.set_phase(boot_phase(state_));
}

// Asks the arbiter, and limits the watchdog to the end of the leases.
void Engine::guard(Instant now) {
  reconciler_.poll_leases(now);
  state_.node_lease.update_cover(now);
  std::optional<Instant> deadline = state_.node_lease.inherited_deadline();
  if (const auto end = state_.node_lease.watchdog_deadline(); end && state_.agreement.needs_guard(now))
    deadline = std::min(deadline.value_or(*end), *end);
  state_.basis.feed_until(deadline);
  state_.basis.close_gate(state_.node_lease.gate());
}

void Engine::follow_copies() {
  state_.copy_leases.update();
  state_.copies.follow_witness(state_.basis.digest());
  state_.copies.follow_partner();
  state_.witness.update();
  for (PoolIndex i = 0; i < state_.pools.size(); ++i) {
    state_.copies.store_agreement(i);
    // The next owner's epoch is then above the witness's, so that its ordinary ballot is harmless from the start.
    state_.ownership.raise_epoch_floor(i, state_.copy_leases.harmless(i));
  }
}

// Logs once that the node serves nothing because it cannot reach its partner.
void Engine::log_isolation(Instant now) {
  if (!any_in(state_.pools, PoolState::unsettled)) {
    isolation_logged_ = false;
    return;
  }
  if (isolation_logged_ || !state_.placement().decides_takeovers() || state_.lifecycle.shutting_down() ||
      agent::node_state(state_) != NodeState::isolated)
    return;
  isolation_logged_ = true;
  std::vector<PoolIndex> unsettled;
  for (PoolIndex i = 0; i < state_.pools.size(); ++i) {
    if (state_.pools[i].in(PoolState::unsettled)) unsettled.push_back(i);
  }
  state_.out.log(now, state_.partner.decision(),
                 msg::WaitsForPartner{msg::list_of(state_.config, unsettled), node_reason()});
}

std::optional<Instant> Engine::next_wakeup() const {
  if (!state_.lifecycle.active()) return std::nullopt;
  Wakeup wakeup(state_.lifecycle.last_step());
  wakeup.at(state_.store.next_wakeup());
  state_.inhibitions.add_wakeups(wakeup);
  state_.contact.add_wakeups(wakeup);
  state_.signs.add_wakeups(wakeup);
  state_.outdater.add_wakeups(wakeup);
  state_.copy_leases.add_wakeups(wakeup);
  state_.node_lease.add_wakeups(wakeup);
  state_.agreement.add_wakeups(wakeup);
  state_.placement().add_wakeups(wakeup);
  state_.partner.shutdown().add_wakeups(wakeup);
  state_.resets.add_wakeups(wakeup);
  fencing_.add_wakeups(wakeup, state_.lifecycle.last_step());
  reconciler_.add_wakeups(wakeup);
  if (!state_.lifecycle.shutting_down()) standby_.add_wakeups(wakeup);
  storage_.add_wakeups(wakeup);
  keeper_.add_wakeups(wakeup);
  gate_.add_wakeups(wakeup);
  state_.storage_records.add_wakeups(wakeup);
  return wakeup.earliest();
}

std::optional<std::string> Engine::broken_invariant() const { return agent::broken_invariant(state_); }

bool Engine::wants_sighting() const {
  return state_.partner.proven_down() || state_.partner.verdict() == heartbeat::Verdict::rebooted ||
         std::ranges::any_of(state_.pools, &PoolMachine::claims);
}

void Engine::take_policy(Instant now, const EngineConfig& next, bool retry_failed) {
  HAPAIR_CHECK(under_way().empty(), "what is under way is ended by the policy that began it");
  HAPAIR_CHECK(next.pools.size() == state_.pools.size() && next.shared_config_hash == state_.config.shared_config_hash,
               "resources change through ChangePools only");
  const std::optional<Duration> measured = state_.config.policy.measured_acting;
  state_.config.policy = next.policy;
  state_.config.policy.measured_acting = measured;
  state_.config.pools = next.pools;
  for (PoolIndex i = 0; i < state_.pools.size(); ++i) {
    driver_.take_times(now, i);
    if (retry_failed && !state_.pools[i].disk_refused()) driver_.allow_takeover(i);
  }
}

void Engine::take_timeouts(Instant now, const EngineConfig& next) {
  for (PoolIndex i = 0; i < state_.pools.size(); ++i) {
    state_.config.pools[i].resources = next.pools[i].resources;
    driver_.take_times(now, i);
  }
}

}  // namespace hapair::agent
