#include "agent/core/flow/poison_handler.h"

#include <utility>

#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

PoisonHandler::PoisonHandler(Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store, PoisonState& poison,
                             PartnerTracker& partner, Pools& pools, FenceCoordinator& fence, PoolDriver& driver)
    : out_(out),
      lifecycle_(lifecycle),
      store_(store),
      poison_(poison),
      partner_(partner),
      pools_(pools),
      fence_(fence),
      driver_(driver) {}

void PoisonHandler::on_order(Instant now, const ccm::PoisonOrder& order) {
  if (!poison_.receive(order)) return;
  decision_ = out_.new_decision();
  failure_reported_ = false;
  stop_retried_.assign(pools_.size(), false);
  for (PoolMachine& pool : pools_) {
    if (!pool.may_run()) pool.check_storage(StorageCheck::Purpose::consent);
  }
  partner_.forget_status();
  out_.log(now, decision_, msg::PoisonReceived{order.serial});
  if (lifecycle_.offline()) answer(now);
}

// The stopped pools are then settled with the partner, as after a start.
void PoisonHandler::on_withdrawn(Instant now, const ccm::PoisonOrder& order) {
  if (poison_.withdraw(order)) out_.log(now, decision_, msg::PoisonWithdrawn{});
}

void PoisonHandler::obey(Instant now) {
  if (!poison_.pending()) return;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    PoolMachine& pool = pools_[i];
    if (store_.wanted(i).held) store_.edit(i).held = false;
    // A partner that takes the pool on this answer runs it without a lease.
    store_.disarm(i);
    pool.stop_for_poison();
    if (pool.held_back() || pool.awaits_lease() || pool.awaits_retry()) driver_.probe(now, i);
    if (pool.in(PoolState::failed)) {
      if (stop_retried_[i]) continue;
      stop_retried_[i] = true;
    }
    driver_.fire(now, i, Trigger{PoolEvent::poisoned, decision_});
  }
  if (!any_in(pools_, PoolState::fencing) && fence_.abandon()) out_.send(AbandonFence{});
  answer(now);
}

void PoisonHandler::answer(Instant now) {
  if (const std::string why = obstacle(); !why.empty()) {
    // The order stays pending, so nothing is started here.
    if (std::exchange(failure_reported_, true)) return;
    out_.log(now, decision_, msg::PoisonNotObeyed{why});
    return out_.send(AnswerPoison{poison_.order(), false});
  }
  if (!store_.flushed() || store_.doubtful()) return;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (!given_up(i)) return;
  }
  out_.log(now, decision_, msg::PoisonObeyed{});
  out_.send(AnswerPoison{poison_.order(), true});
  poison_.mark_obeyed();
}

bool PoisonHandler::given_up(PoolIndex pool) const {
  if (!pools_[pool].in(PoolState::unsettled, PoolState::elsewhere)) return false;
  if (pools_[pool].storage().pending(StorageCheck::Purpose::consent)) return false;
  const PoolDurable& record = store_.durable(pool);
  return !record.held && !store_.wanted(pool).held && record.claim.value() == 0 && record.armed.value() == 0;
}

std::string PoisonHandler::obstacle() const {
  if (lifecycle_.offline()) return lifecycle_.offline_reason();
  if (!store_.unlisted_pool().empty()) return out_.render(msg::StartedPoolMissing{store_.unlisted_pool().view()});
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (pool.in(PoolState::failed) && stop_retried_[i]) return out_.render(i, msg::StopFailed{pool.failure()});
    if (pool.idle() && pool.storage().in_use() && !pool.storage().pending(StorageCheck::Purpose::consent))
      return out_.render(i, msg::StopFailed{out_.render(msg::StorageNotFreed{pool.storage().holder()})});
  }
  return {};
}

}  // namespace hapair::agent
