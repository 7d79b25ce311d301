#include "agent/core/engine.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "ccm/base/check.h"

namespace hapair::agent {

using heartbeat::Verdict;

Engine::Engine(EngineConfig config)
    : config_(std::move(config)),
      out_(config_, arbitration_of(config_.policy).wording),
      store_(config_),
      inhibitions_(config_, out_, lifecycle_, store_),
      partner_(config_, out_),
      contact_(out_, partner_),
      ownership_(config_, store_, partner_),
      publisher_(config_, out_, lifecycle_, store_, partner_, contact_),
      pools_(make_pools(config_, out_, store_)),
      basis_(config_, out_, store_, arbitration_of(config_.policy).uses_leases),
      partner_leases_(config_, store_, poison_, partner_, pools_, basis_),
      source_(make_lease_source(config_, out_, lifecycle_, store_, partner_, pools_, basis_, partner_leases_)),
      leases_(config_, out_, lifecycle_, store_, inhibitions_, partner_, contact_, ownership_, publisher_, pools_,
              basis_, partner_leases_, *source_),
      limit_(config_, lifecycle_, store_),
      history_(config_, out_, inhibitions_, partner_),
      placement_(make_placement(config_, out_, lifecycle_, strain_, store_, inhibitions_, poison_, partner_, ownership_,
                                pools_, *source_, power_)),
      moves_(config_, out_, lifecycle_, inhibitions_, partner_, pools_, fence_),
      driver_(lifecycle_, inhibitions_, poison_, partner_, ownership_, publisher_, pools_, basis_, *source_, leases_,
              fence_, power_, history_, *placement_, moves_),
      rules_(config_, lifecycle_, partner_, ownership_, pools_, partner_leases_, *source_, *placement_),
      fencing_(config_, out_, partner_, contact_, ownership_, pools_, partner_leases_, fence_, power_, limit_, history_,
               *placement_, driver_, rules_),
      claims_(config_, out_, lifecycle_, store_, partner_, ownership_, pools_, basis_, *source_, fence_, *placement_,
              driver_, rules_),
      follower_(out_, store_, inhibitions_, poison_, partner_, ownership_, pools_, leases_, *placement_, moves_,
                driver_),
      reconciler_(out_, lifecycle_, partner_, ownership_, pools_, leases_, fence_, *placement_, moves_, driver_,
                  claims_, follower_),
      poisoning_(out_, lifecycle_, store_, poison_, partner_, pools_, fence_, driver_) {
  HAPAIR_CHECK(config_.life != 0, "a life is drawn before the engine is made");

  publisher_.reset(published(Instant()));
}

EngineOutput Engine::step(Instant now, const Event& event) {
  if (config_.policy.silence > Duration{}) partner_.silence().on_step(now, next_wakeup());
  lifecycle_.begin_step(now);
  std::visit([this, now](const auto& e) { on(now, e); }, event);
  if (const auto* command = std::get_if<OperatorCommand>(&event)) {
    out_.tag_events("by", command->by);
  }
  if (lifecycle_.active()) settle(now);
  finish(now);
  return out_.take();
}

// What every step ends with: one write for all that changed, the phase, the page.
void Engine::finish(Instant now) {
  const bool awaited = std::ranges::any_of(pools_, &PoolMachine::awaits_write);
  if (lifecycle_.active()) {
    if (auto write = store_.next_write(now, awaited)) out_.persist(std::move(*write));
  }
  if (lifecycle_.active()) set_phase();
  publisher_.update(now, published(now));
}

void Engine::on(Instant now, const Started& event) {
  lifecycle_.start(now);
  const auto loaded = store_.load(event.record_problem ? std::nullopt : event.durable, event.boot_id);
  for (PoolMachine& pool : pools_) pool.begin(now);
  const std::uint64_t decision = out_.new_decision();
  if (event.record_problem) {
    lifecycle_.set_offline(Lifecycle::Offline::record_unusable, *event.record_problem);
    for (PoolMachine& pool : pools_) pool.explain("no action is taken until the ownership record is repaired or reset");
    record(now, Severity::error, "offline", std::nullopt, decision,
           fmt::format("this node's ownership record is unusable: {}. This node will not start, stop or claim any "
                       "pool. Find out which node serves the pools, then run: hapair reset-state --yes",
                       lifecycle_.offline_reason()));
    return;
  }
  if (!loaded) return refuse_dropped(now, loaded.error().text(), decision);
  if (!event.durable) leases_.assume_unknown_past();
  if (event.durable) recall_inhibitions(now, *event.durable);
  record(now, Severity::info, "agent-started", std::nullopt, decision,
         event.durable
             ? fmt::format("hapaird started on {} and read its ownership record", config_.self.view())
             : fmt::format("hapaird started on {} without an ownership record (first start)", config_.self.view()));
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    pools_[i].open_decision(now, decision);
    pools_[i].explain("probing which resources run here");
    driver_.fire(now, i, pools_[i].probe(now));
  }
}

// Whoever knows nothing of a pool that runs here under a lease cannot stop it when that is over.
void Engine::refuse_dropped(Instant now, const std::string& pool, std::uint64_t decision) {
  lifecycle_.set_offline(Lifecycle::Offline::pool_dropped, out_.render(msg::LeasedPoolMissing{pool}));
  for (PoolMachine& each : pools_) each.explain("no action is taken until the configuration is corrected");
  record(now, Severity::error, "offline", std::nullopt, decision,
         fmt::format("{}. This node takes no action, and its watchdog resets it when the lease expires. Add {} to the "
                     "file again and restart hapaird. Stop or move a pool before you remove it",
                     lifecycle_.offline_reason(), pool));
}

void Engine::on(Instant now, const PartnerAssessed& event) {
  const std::optional<heartbeat::Assessment> before = partner_.assess(now, event.assessment);
  if (!before) return;
  history_.check_proof(now);
  partner_.open_decision(now, before->verdict);
  for (PoolIndex i = 0; before->verdict != event.assessment.verdict && i < pools_.size(); ++i) {
    pools_[i].allow_takeover();
    moves_.allow_giveback(i);
  }
  out_.log(now, partner_.decision(), msg::Implication{implication()});
  partner_.log_stall(now, before->stalled);
  fencing_.on_verdict(now);
}

void Engine::on(Instant now, const PartnerBlock& event) {
  const PartnerStatus::News news = partner_.on_block(event);
  if (news == PartnerStatus::News::ignored) return;
  const bool restarted = news == PartnerStatus::News::restarted;
  if (restarted) source_->on_partner_restart();
  inhibitions_.follow_partner(now, *partner_.view());
  partner_.compare_configuration(now, restarted);
}

void Engine::on(Instant now, const Durable& event) {
  const auto write = store_.on_written(event.generation);
  if (write == OwnershipStore::Write::stale) return;
  if (write == OwnershipStore::Write::health_changed) {
    record(now, Severity::notice, "record-written", std::nullopt, 0, "the ownership record is writable again");
    for (PoolMachine& pool : pools_) {
      pool.on_disk_recovered();
    }
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    driver_.fire(now, i, pools_[i].on_written(now, event.generation));
  }
}

void Engine::on(Instant now, const NotDurable& event) {
  // What was not written was never true: what is wanted goes back to what is on disk, in the pools that waited for it.
  const auto write = store_.on_failed(now, event.generation);
  if (write == OwnershipStore::Write::stale) return;
  if (write == OwnershipStore::Write::health_changed) {
    record(now, Severity::error, "record-not-written", std::nullopt, 0,
           fmt::format("cannot write the ownership record: {}. Actions that depend on it are blocked. Free or repair "
                       "the disk that holds state_dir; the write is retried every {:.0f} ms",
                       event.why, ms_of(OwnershipStore::kRetry)));
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    driver_.fire(now, i, pools_[i].on_write_failed(event.generation));
  }
}

void Engine::on(Instant now, const ActionDone& event) {
  if (event.resource.pool >= pools_.size()) return;
  PoolMachine& pool = pools_[event.resource.pool];
  driver_.fire(now, event.resource.pool, pool.on_action_done(now, event));
}

void Engine::on(Instant now, const OperatorCommand& command) {
  if (refuse_for_cluster(now, command)) return;
  switch (command.kind) {
    case OperatorCommand::Kind::takeover:
      command_takeover(now, command);
      return;
    case OperatorCommand::Kind::giveback:
      command_giveback(now, command);
      return;
    case OperatorCommand::Kind::reset_record:
      command_reset(now, command);
      return;
    case OperatorCommand::Kind::inhibit:
      command_inhibit(now, command);
      return;
    case OperatorCommand::Kind::allow:
      command_allow(now, command);
      return;
    case OperatorCommand::Kind::confirm_down:
      command_confirm_down(now, command);
      return;
    case OperatorCommand::Kind::promote:
      command_promote(now, command);
      return;
    case OperatorCommand::Kind::demote:
      command_demote(now, command);
      return;
  }
}

void Engine::on(Instant now, const ShutdownAsked& /*event*/) {
  if (lifecycle_.shutting_down()) return;
  lifecycle_.shut_down(now);
  const std::uint64_t decision = out_.new_decision();
  record(now, Severity::notice, "shutdown", std::nullopt, decision,
         inhibitions_.hands_over()
             ? fmt::format("hapaird on {} is stopping and hands its pools over to {}", config_.self.view(),
                           config_.partner.view())
             : fmt::format("hapaird on {} is stopping and leaves its pools running, {}", config_.self.view(),
                           inhibitions_.in_maintenance() ? "because the node is in maintenance"
                           : !placement_->decides_takeovers()
                               ? "and they cannot be stopped until it is back. Unless the cluster is in "
                                 "maintenance mode, it fences this node when the monitor fails"
                               : "as configured (shutdown.hand_over false)"));
  for (PoolMachine& pool : pools_) {
    if (pool.state() != PoolState::serving && pool.state() != PoolState::starting) continue;
    pool.open_decision(now, decision);
  }
}

void Engine::on(Instant now, const Tick& /*event*/) {
  if (lifecycle_.offline()) return;
  fencing_.on_tick(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) driver_.fire(now, i, pools_[i].tick(now));
}

std::optional<Instant> Engine::next_wakeup() const {
  if (!lifecycle_.active()) return std::nullopt;
  Wakeup wakeup(lifecycle_.last_step());
  wakeup.at(store_.next_wakeup());
  inhibitions_.add_wakeups(wakeup);
  contact_.add_wakeups(wakeup);
  placement_->add_wakeups(wakeup);
  fencing_.add_wakeups(wakeup);
  reconciler_.add_wakeups(wakeup);
  return wakeup.earliest();
}

bool Engine::may_exit() const {
  if (!lifecycle_.shutting_down()) return false;
  // What was forbidden, or seen last, is to be on disk, where the disk works.
  if (!lifecycle_.offline() && lifecycle_.started() && !store_.failing() && !store_.flushed()) return false;
  if (lifecycle_.offline() || !lifecycle_.started()) return true;
  if (poisoning_.busy()) return false;
  if (leases_.delays_exit(lifecycle_.last_step())) return false;
  if (!inhibitions_.hands_over()) return true;
  return std::ranges::all_of(pools_, [this](const PoolMachine& pool) {
    switch (pool.state()) {
      case PoolState::unsettled:
      case PoolState::elsewhere:
      case PoolState::failed:
        return true;
      // The partner is given the time to take it, so that its page says so before this node's goes dark.
      case PoolState::released:
        return !partner_.can_take() || !pool.has_timeout();
      case PoolState::probing:
      case PoolState::asking:
      case PoolState::requesting:
      case PoolState::claiming:
      case PoolState::fencing:
      case PoolState::acquiring:
      case PoolState::starting:
      case PoolState::serving:
      case PoolState::stopping:
      case PoolState::releasing:
        return false;
    }
    return true;
  });
}

}  // namespace hapair::agent
