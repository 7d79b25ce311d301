// Poison, of the node that is told to stop: what its agent does from the order to its answer. Why that is safe:
// ccm/poison/taker.h.
//
// While an order is not answered nothing is begun here that could end in a start: no claim, no question, no acceptance
// of an offer. What was begun before is undone: claims are withdrawn, and the record holds no pool any more, so an
// agent that comes after this one stops what it finds. What the partner published before the order is forgotten; the
// shell hands on no page that was read before it.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {

void Engine::on(Instant now, const Poisoned& event) {
  if (!poison_.receive(event.order)) return;
  poison_decision_ = out_.new_decision();
  poison_failed_ = false;
  partner_.forget_status();
  for (PoolMachine& pool : pools_) extra(pool).stopped_again = false;
  record(now, Severity::error, "poisoned", std::nullopt, poison_decision_,
         fmt::format("{} ordered this node to stop all pools (poison order {}). Starting a pool here again requires a "
                     "new permit. Run hapair why on {}",
                     config_.partner.view(), event.order.serial, config_.partner.view()));
  if (lifecycle_.started() && lifecycle_.offline()) answer_poison(now);
}

// What was stopped for it is settled as after a start: by the partner's word, which no longer claims it, or not at all.
void Engine::on(Instant now, const PoisonOver& event) {
  if (!poison_.withdraw(event.order)) return;
  poison_failed_ = false;
  record(now, Severity::notice, "poison-over", std::nullopt, poison_decision_,
         fmt::format(
             "{} is no longer waiting for its poison order; the nodes will agree on new owners for the stopped pools",
             config_.partner.view()));
}

// Again and again until it is answered: what is under way leads to states in which there is more to undo.
void Engine::obey_poison(Instant now) {
  if (!poison_.pending()) return;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    PoolMachine& pool = pools_[i];
    if (store_.wanted(i).held) store_.edit(i).held = false;
    // Whoever takes a pool on this node's word is bound by no lease of it that this node could wait for.
    store_.disarm(i);
    pool.stop_for_poison();
    // It is left as it was found, or waits for a lease: it is looked at anew, and what runs of it is stopped.
    if (pool.state() == PoolState::probing && (pool.held_back() || pool.awaits_lease())) {
      driver_.fire(now, i, pool.probe(now));
    }
    if (pool.state() == PoolState::failed && std::exchange(extra(pool).stopped_again, true)) continue;
    driver_.fire(now, i, Trigger{PoolEvent::poisoned, poison_decision_});
  }
  const bool claims =
      std::ranges::any_of(pools_, [](const PoolMachine& pool) { return pool.state() == PoolState::fencing; });
  if (!claims && fence_.abandon()) out_.send(AbandonFence{});
  answer_poison(now);
}

// By the state of the pool, by what is on disk, and by what is on its way there.
bool Engine::holds_nothing_here(PoolIndex index) const {
  switch (pools_[index].state()) {
    case PoolState::unsettled:
    case PoolState::elsewhere:
      break;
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
    case PoolState::released:
    case PoolState::failed:
      return false;
  }
  return !store_.durable(index).held && store_.durable(index).claim.value() == 0 &&
         store_.durable(index).armed.value() == 0 && !store_.wanted(index).held;
}

// Why it cannot be obeyed: nothing may be touched, or a resource did not stop, twice. Empty: it can.
std::string Engine::poison_fails() const {
  if (lifecycle_.offline()) return lifecycle_.offline_reason();
  if (!store_.unlisted_pool().empty())
    return fmt::format("{} was started here, but is no longer in the configuration", store_.unlisted_pool().view());
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (pool.state() != PoolState::failed || !extra(pool).stopped_again) continue;
    const std::string failure = pool.sequence().failure();
    return fmt::format("{} failed to stop{}", plan(i).name.view(), failure.empty() ? "" : ": " + failure);
  }
  return {};
}

void Engine::answer_poison(Instant now) {
  const std::string_view partner = config_.partner.view();
  if (const std::string why = poison_fails(); !why.empty()) {
    const ccm::PoisonOrder order = poison_.order();
    // It stands all the same: nothing is started here.
    if (!std::exchange(poison_failed_, true)) {
      record(now, Severity::error, "poison-not-obeyed", std::nullopt, poison_decision_,
             fmt::format("cannot obey the order from {} to stop all pools ({}). ccmd resets this node if "
                         "ccm.poison.reset allows it; otherwise stop the resources manually",
                         partner, why));
      out_.send(AnswerPoison{order, false});
    }
    return;
  }
  bool nothing = store_.flushed() && !store_.doubtful();
  for (PoolIndex i = 0; i < pools_.size(); ++i) nothing = nothing && holds_nothing_here(i);
  if (!nothing) return;
  record(now, Severity::notice, "poison-obeyed", std::nullopt, poison_decision_,
         fmt::format("all pools are stopped and given up; confirming the poison order to {}", partner));
  out_.send(AnswerPoison{poison_.order(), true});
  poison_.mark_obeyed();
}

}  // namespace hapair::agent
