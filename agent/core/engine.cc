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
      poisoning_(out_, lifecycle_, store_, poison_, partner_, pools_, fence_, driver_),
      record_(out_, lifecycle_, store_, inhibitions_, pools_, leases_, limit_, *placement_, driver_),
      shutdown_(out_, lifecycle_, store_, inhibitions_, partner_, pools_, leases_, poisoning_),
      status_(config_, lifecycle_, store_, inhibitions_, partner_, ownership_, pools_, basis_, partner_leases_,
              *source_, leases_, fence_, *placement_, moves_),
      explainer_(config_, inhibitions_, partner_, ownership_, pools_, *source_, *placement_, rules_),
      advisor_(config_, out_, lifecycle_, inhibitions_, poison_, partner_, pools_, partner_leases_, *source_, fence_,
               history_, *placement_, driver_, rules_, poisoning_, status_),
      takeover_(config_, out_, lifecycle_, inhibitions_, poison_, partner_, ownership_, pools_, *source_, fence_,
                limit_, driver_, rules_),
      giveback_(config_, out_, pools_, moves_, driver_),
      confirm_down_(config_, out_, strain_, partner_, pools_, driver_),
      inhibition_commands_(out_, store_, inhibitions_, partner_, pools_, driver_),
      cluster_commands_(out_, poison_, ownership_, pools_, *placement_, driver_),
      commands_(config_, out_, lifecycle_, pools_, *placement_, record_, advisor_, takeover_, giveback_, confirm_down_,
                inhibition_commands_, cluster_commands_) {
  HAPAIR_CHECK(config_.life != 0, "a life is drawn before the engine is made");

  publisher_.reset(status_.published(Instant()));
}

EngineOutput Engine::step(Instant now, const Event& event) {
  if (config_.policy.silence > Duration{}) partner_.silence().on_step(now, next_wakeup());
  lifecycle_.begin_step(now);
  std::visit([this, now](const auto& e) { on(now, e); }, event);

  if (lifecycle_.active()) settle(now);
  finish(now);
  return out_.take();
}

// What every step ends with: one write for all that changed, the phase, the page.
void Engine::finish(Instant now) {
  if (lifecycle_.active()) record_.flush(now);
  if (lifecycle_.active()) publisher_.set_phase(status_.phase());
  publisher_.update(now, status_.published(now));
}

void Engine::on(Instant now, const Started& event) { record_.start(now, event); }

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

void Engine::on(Instant now, const Durable& event) { record_.on_written(now, event.generation); }

void Engine::on(Instant now, const NotDurable& event) { record_.on_failed(now, event); }

void Engine::on(Instant now, const ActionDone& event) {
  if (event.resource.pool >= pools_.size()) return;
  PoolMachine& pool = pools_[event.resource.pool];
  driver_.fire(now, event.resource.pool, pool.on_action_done(now, event));
}

void Engine::on(Instant now, const OperatorCommand& command) { commands_.run(now, command); }

void Engine::on(Instant now, const ShutdownAsked& /*event*/) { shutdown_.begin(now); }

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

}  // namespace hapair::agent
