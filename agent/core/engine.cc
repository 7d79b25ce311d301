#include "agent/core/engine.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "agent/core/arbitration.h"
#include "agent/core/messages/cluster_messages.h"
#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/partner_messages.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/partner/partner_status.h"
#include "ccm/base/check.h"
#include "ccm/base/overloaded.h"

namespace hapair::agent {

Engine::Engine(EngineConfig config)
    : config_(std::move(config)),
      out_(config_, arbitration_of(config_.policy).wording),
      store_(config_),
      inhibitions_(config_, out_, lifecycle_, store_),
      directives_(config_, out_, lifecycle_, store_),
      partner_(config_, out_),
      contact_(out_, partner_),
      ownership_(config_, store_, partner_),
      publisher_(config_, out_, lifecycle_, store_, partner_, contact_),
      pools_(make_pools(config_, out_, store_)),
      standby_(config_, inhibitions_, pools_),
      storage_(config_, inhibitions_, partner_, pools_),
      basis_(config_, out_, store_, arbitration_of(config_.policy).uses_leases),
      partner_leases_(config_, store_, poison_, partner_, pools_, basis_),
      source_(make_lease_source(config_, out_, lifecycle_, store_, partner_, pools_, basis_, partner_leases_)),
      leases_(config_, out_, lifecycle_, store_, inhibitions_, partner_, contact_, ownership_, publisher_, pools_,
              basis_, partner_leases_, *source_),
      limit_(config_, lifecycle_, store_),
      resets_(config_, store_, partner_, pools_),
      history_(config_, out_, inhibitions_, partner_),
      placement_(make_placement(config_, out_, lifecycle_, strain_, store_, inhibitions_, poison_, partner_, ownership_,
                                pools_, *source_, power_)),
      network_(config_, out_, partner_),
      signs_(config_, out_, partner_, pools_, network_),
      moves_(config_, out_, lifecycle_, inhibitions_, partner_, pools_, fence_, limit_, network_),
      driver_(lifecycle_, inhibitions_, poison_, evacuation_, partner_, ownership_, publisher_, pools_, basis_,
              *source_, leases_, fence_, power_, history_, *placement_, moves_),
      rules_(config_, lifecycle_, partner_, ownership_, pools_, partner_leases_, *source_, *placement_, network_,
             signs_),
      fencing_(config_, out_, partner_, contact_, ownership_, pools_, partner_leases_, fence_, power_, limit_, history_,
               *placement_, driver_, rules_),
      claims_(out_, lifecycle_, store_, partner_, ownership_, pools_, basis_, *source_, fence_, *placement_, driver_,
              rules_),
      follower_(out_, store_, inhibitions_, poison_, partner_, ownership_, pools_, leases_, *placement_, moves_,
                driver_),
      stops_(config_, out_, lifecycle_, inhibitions_, poison_, evacuation_, partner_, pools_, basis_, *placement_,
             driver_, resets_),
      reconciler_(out_, lifecycle_, inhibitions_, partner_, ownership_, pools_, leases_, fence_, *placement_, moves_,
                  driver_, claims_, follower_, stops_),
      poisoning_(out_, lifecycle_, store_, poison_, partner_, pools_, fence_, driver_),
      record_(out_, lifecycle_, store_, inhibitions_, directives_, pools_, leases_, limit_, *placement_, driver_),
      shutdown_(out_, lifecycle_, store_, inhibitions_, partner_, pools_, leases_, poisoning_, stops_),
      changer_(config_, out_, lifecycle_, store_, inhibitions_, partner_, pools_, standby_, *placement_, driver_),
      status_(config_, lifecycle_, store_, inhibitions_, partner_, ownership_, pools_, basis_, partner_leases_,
              *source_, leases_, fence_, *placement_, moves_, evacuation_, network_),
      explainer_(config_, inhibitions_, partner_, ownership_, pools_, *source_, *placement_, rules_),
      troubles_(config_, store_, evacuation_, partner_, pools_, *placement_, status_),
      advisor_(config_, out_, lifecycle_, inhibitions_, poison_, partner_, pools_, partner_leases_, *source_, fence_,
               history_, *placement_, driver_, rules_, poisoning_, status_, troubles_),
      takeover_(config_, out_, inhibitions_, poison_, partner_, ownership_, pools_, *source_, fence_, limit_, driver_,
                rules_),
      giveback_(config_, out_, inhibitions_, pools_, moves_, driver_),
      confirm_down_(config_, out_, strain_, inhibitions_, partner_, pools_, driver_),
      inhibition_commands_(out_, store_, inhibitions_, partner_, pools_, driver_),
      cluster_commands_(out_, poison_, ownership_, pools_, *placement_, driver_),
      directive_commands_(config_, out_, store_, inhibitions_, directives_, partner_, pools_, driver_, takeover_,
                          giveback_),
      resource_commands_(config_, out_, inhibitions_, pools_, standby_, moves_, driver_, changer_, resets_),
      commands_(config_, out_, lifecycle_, pools_, *placement_, record_, advisor_, takeover_, giveback_, confirm_down_,
                inhibition_commands_, cluster_commands_, directive_commands_, resource_commands_) {
  HAPAIR_CHECK(config_.life != 0, "a life is drawn before the engine is made");
  publisher_.reset(status_.published(Instant()));
}

EngineOutput Engine::step(Instant now, const Event& event) {
  if (config_.policy.silence > Duration{}) partner_.silence().on_step(now, next_wakeup());
  lifecycle_.begin_step(now);
  route(now, event);
  if (lifecycle_.active()) settle(now);
  PublishedView view = status_.published(now);
  view.reloading = changer_.unpublished();
  view.shows_life = signs_.offered();
  publisher_.update(now, std::move(view));
  return out_.take();
}

void Engine::route(Instant now, const Event& event) {
  std::visit(Overloaded{
                 [&](const Started& e) { record_.start(now, e); },
                 [&](const Durable& e) { record_.on_written(now, e.generation); },
                 [&](const NotDurable& e) { record_.on_failed(now, e); },
                 [&](const PartnerAssessed& e) { on_verdict(now, e.assessment); },
                 [&](const PartnerSeen& e) { partner_.on_sighting(e.sighting); },
                 [&](const PartnerBlock& e) { on_block(now, e); },
                 [&](const PartnerHeard& e) { partner_.on_heard(e.heard, e.channel); },
                 [&](const LocalStrained& e) {
                   strain_ = e.strain;
                   out_.log(now, 0, msg::LocalHealth{strain_});
                 },
                 [&](const FenceProgress& e) { out_.log(now, partner_.decision(), msg::FenceDeviceStep{e.text}); },
                 [&](const FenceDone& e) { fencing_.on_result(now, e.report); },
                 [&](const PowerQueried& e) { fencing_.on_power_state(now, e); },
                 [&](const FenceDeviceBack&) { fencing_.on_device_back(now); },
                 [&](const FenceTurnMeasured& e) { config_.policy.measured_acting = e.acting; },
                 [&](const SignGiven& e) {
                   signs_.on_given(now, e);
                   if (e.result == SignGiven::Result::preempted) driver_.check_reservations(now);
                 },
                 [&](const SignsRead& e) { signs_.on_read(now, e); },
                 [&](const MailboxSeen& e) { signs_.on_mailbox(e); },
                 [&](const ActionDone& e) {
                   const PoolIndex pool = e.resource.pool;
                   if (pool < pools_.size()) driver_.fire(now, pool, pools_[pool].on_action_done(now, e));
                 },
                 [&](const StorageChecked& e) { driver_.fire(now, e.pool, pools_[e.pool].on_storage_checked(now, e)); },
                 [&](const VetoDone& e) {
                   if (auto move = moves_.on_vetoes(now, e)) driver_.fire(now, e.pool, std::move(move));
                 },
                 [&](const LeasePreconditions& e) { on_lease_preconditions(now, e); },
                 [&](const OwnershipSeen& e) { leases_.on_checks(now, source_->on_disks_read(now, e)); },
                 [&](const QuorumSeen& e) { leases_.on_checks(now, source_->on_quorum_seen(now, e)); },
                 [&](const BallotDone& e) { source_->on_ballot_done(now, e); },
                 [&](const Poisoned& e) { poisoning_.on_order(now, e.order); },
                 [&](const PoisonOver& e) { poisoning_.on_withdrawn(now, e.order); },
                 [&](const ClusterReported& e) { out_.log(now, partner_.decision(), msg::ClusterAnswered{e}); },
                 [&](const StateDiskSuspect&) {
                   if (lifecycle_.active()) store_.rewrite();
                 },
                 [&](const OwnPhase& e) { publisher_.on_own_phase(e.phase); },
                 [&](const ClientNetworkSeen& e) { network_.on_seen(now, e); },
                 [&](const ResourceSuspect& e) { driver_.hurry_monitor(now, e); },
                 [&](const OperatorCommand& e) { commands_.run(now, e); },
                 [&](const ChangePools& e) { changer_.begin(now, e); },
                 [&](const FaultsSeen& e) {
                   constexpr std::uint16_t kBroken = NodeFaults::kCannotFence | NodeFaults::kFenceDevice;
                   fence_.set_devices_broken((e.faults.node & kBroken) == kBroken);
                   publisher_.set_faults(e.faults);
                 },
                 [&](const ShutdownAsked& e) { shutdown_.begin(now, e); },
                 [&](const Tick&) { on_tick(now); },
             },
             event);
}

void Engine::on_verdict(Instant now, const heartbeat::Assessment& assessment) {
  const std::optional<heartbeat::Assessment> before = partner_.assess(now, assessment);
  if (!before) return;
  history_.check_proof(now);
  partner_.open_decision(now, before->verdict);
  for (PoolIndex i = 0; before->verdict != assessment.verdict && i < pools_.size(); ++i) {
    pools_[i].allow_takeover();
    moves_.allow_giveback(i);
  }
  out_.log(now, partner_.decision(), msg::Implication{explainer_.implication()});
  partner_.log_stall(now, before->stalled);
  fencing_.on_verdict(now);
  if (before->verdict != assessment.verdict) driver_.check_reservations(now);
}

void Engine::on_block(Instant now, const PartnerBlock& block) {
  const PartnerStatus::News news = partner_.on_block(block);
  if (news == PartnerStatus::News::ignored) return;
  const bool restarted = news == PartnerStatus::News::restarted;
  if (restarted) source_->on_partner_restart();
  inhibitions_.follow_partner(now, *partner_.view());
  partner_.compare_configuration(now, restarted);
}

void Engine::on_lease_preconditions(Instant now, const LeasePreconditions& ground) {
  const std::uint64_t digest = basis_.digest();
  leases_.on_lease_preconditions(now, ground);
  // A takeover may have been refused only because the arbiter was not known yet.
  if (basis_.digest() == digest || config_.policy.fences) return;
  for (PoolMachine& pool : pools_) pool.allow_takeover_unless_disk_failed();
}

void Engine::on_tick(Instant now) {
  if (lifecycle_.offline()) return;
  fencing_.on_tick(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) driver_.fire(now, i, pools_[i].tick(now));
}

// Applies the consequences of the current state after any event.
void Engine::settle(Instant now) {
  if (inhibitions_.end_expired(now)) driver_.apply_maintenance(now);
  if (partner_.view() && placement_->decides_takeovers() && directives_.follow_partner(now, *partner_.view()))
    driver_.apply_maintenance(now);
  contact_.update(now);
  partner_.watch_shutdown(now);
  network_.compare(now);
  fencing_.resume(now);
  poisoning_.obey(now);
  storage_.run(now);
  reconciler_.reconcile(now);
  while (changer_.advance(now)) reconciler_.reconcile(now);
  poisoning_.obey(now);
  signs_.run(now);
  fencing_.settle(now);
  reconciler_.poll_leases(now);
  resets_.update(now);
  if (!lifecycle_.shutting_down()) standby_.run(now);
  storage_.run(now);
  placement_->notify_cluster(now);
  leases_.log_left_under_lease(now);
  advisor_.log_isolation(now);
  record_.flush(now);
  publisher_.set_phase(status_.phase());
}

std::optional<Instant> Engine::next_wakeup() const {
  if (!lifecycle_.active()) return std::nullopt;
  Wakeup wakeup(lifecycle_.last_step());
  wakeup.at(store_.next_wakeup());
  inhibitions_.add_wakeups(wakeup);
  contact_.add_wakeups(wakeup);
  signs_.add_wakeups(wakeup);
  placement_->add_wakeups(wakeup);
  partner_.shutdown().add_wakeups(wakeup);
  resets_.add_wakeups(wakeup);
  fencing_.add_wakeups(wakeup, lifecycle_.last_step());
  reconciler_.add_wakeups(wakeup);
  if (!lifecycle_.shutting_down()) standby_.add_wakeups(wakeup);
  storage_.add_wakeups(wakeup);
  return wakeup.earliest();
}

bool Engine::wants_sighting() const {
  return partner_.proven_down() || std::ranges::any_of(pools_, &PoolMachine::claims);
}

void Engine::take_policy(Instant now, const EngineConfig& next, bool retry_failed) {
  HAPAIR_CHECK(under_way().empty(), "what is under way is ended by the policy that began it");
  HAPAIR_CHECK(next.pools.size() == pools_.size() && next.shared_config_hash == config_.shared_config_hash,
               "resources change through ChangePools only");
  const std::optional<Duration> measured = config_.policy.measured_acting;
  config_.policy = next.policy;
  config_.policy.measured_acting = measured;
  config_.pools = next.pools;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    pools_[i].take_times(now);
    if (!retry_failed || pools_[i].disk_refused()) continue;
    pools_[i].allow_takeover();
    moves_.allow_giveback(i);
  }
}

void Engine::take_timeouts(Instant now, const EngineConfig& next) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    config_.pools[i].resources = next.pools[i].resources;
    pools_[i].take_times(now);
  }
}

}  // namespace hapair::agent
