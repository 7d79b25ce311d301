#include "agent/core/flow/poison_handler.h"

#include <utility>

#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

void PoisonHandler::on_order(Instant now, const ccm::PoisonOrder& order) {
  if (!poison_.receive(order)) return;
  decision_ = out_.new_decision();
  failure_reported_ = false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (!view_.pools[i].may_run()) driver_.check_storage(i, StorageCheck::Purpose::consent);
  }
  partner_.forget_status();
  partner_.proof().on_return(now);
  out_.log(now, decision_, msg::PoisonReceived{order.serial});
  if (view_.lifecycle.offline()) answer(now);
}

// The nodes then agree on owners for the stopped pools, as they do when hapaird starts.
void PoisonHandler::on_withdrawn(Instant now, const ccm::PoisonOrder& order) {
  if (poison_.withdraw(order)) out_.log(now, decision_, msg::PoisonWithdrawn{});
}

void PoisonHandler::obey(Instant now) {
  if (!poison_.pending()) return;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const PoolMachine& pool = view_.pools[i];
    store_.give_up(i);
    driver_.stop_for_poison(i);
    if (pool.held_back() || pool.awaits_lease() || pool.awaits_retry()) driver_.probe(now, i);
    if (pool.in(PoolState::failed)) {
      if (poison_.stop_retried(i)) continue;
      poison_.mark_stop_retried(i);
    }
    driver_.fire(now, i, Trigger{PoolEvent::poisoned, decision_});
  }
  if (!any_in(view_.pools, PoolState::fencing) && fence_.abandon()) out_.send(AbandonFence{});
  answer(now);
}

void PoisonHandler::answer(Instant now) {
  if (const std::string why = view_.poison_obstacle(); !why.empty()) {
    // The order stays pending, so nothing is started here.
    if (std::exchange(failure_reported_, true)) return;
    out_.log(now, decision_, msg::PoisonNotObeyed{why});
    return out_.send(AnswerPoison{poison_.order(), false});
  }
  if (!store_.flushed() || store_.doubtful()) return;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (!given_up(i)) return;
  }
  out_.log(now, decision_, msg::PoisonObeyed{});
  out_.send(AnswerPoison{poison_.order(), true});
  poison_.mark_obeyed();
}

bool PoisonHandler::given_up(PoolIndex pool) const {
  if (!view_.pools[pool].in(PoolState::unsettled, PoolState::elsewhere)) return false;
  if (view_.pools[pool].storage().pending(StorageCheck::Purpose::consent)) return false;
  const PoolDurable& record = store_.durable(pool);
  return !record.held && !store_.wanted(pool).held && record.claim.value() == 0;
}

}  // namespace hapair::agent
