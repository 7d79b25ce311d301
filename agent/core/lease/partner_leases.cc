#include "agent/core/lease/partner_leases.h"

#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

PartnerLeases::PartnerLeases(const EngineConfig& config, OwnershipStore& store, const PoisonState& poison,
                             const PartnerTracker& partner, const Pools& pools, const LeaseBasis& basis)
    : config_(config), store_(store), poison_(poison), partner_(partner), pools_(pools), basis_(basis) {}

void PartnerLeases::disarm_if_stale(PoolIndex pool) {
  const PartnerPool* theirs = partner_.pool(pool);
  const PoolDurable& mine = store_.wanted(pool);
  const bool reported = theirs == nullptr || (theirs->leased && theirs->owner == PoolOwner::publisher &&
                                              partner_.view()->lease_over <= mine.lease_over);
  if (mine.owner != config_.partner || mine.armed != mine.epoch || !reported) store_.disarm(pool);
}

void PartnerLeases::arm(PoolIndex pool) {
  PoolDurable& record = store_.edit(pool);
  record.armed = partner_.pool(pool)->epoch;
  record.lease_over = partner_.view()->lease_over;
  record.mailbox = basis_.digest();
}

bool PartnerLeases::may_arm(PoolIndex pool) const {
  const PartnerPool* theirs = partner_.pool(pool);
  const PoolDurable& mine = store_.wanted(pool);
  return pools_[pool].in(PoolState::elsewhere) && !poison_.pending() && theirs != nullptr && theirs->leased &&
         theirs->owner == PoolOwner::publisher && mine.armed != theirs->epoch && mine.epoch == theirs->epoch &&
         mine.owner == config_.partner && partner_.view()->lease_over.count() > 0 && can_agree();
}

bool PartnerLeases::node_armed() const {
  const std::optional<LeaseTerms>& terms = store_.durable().pair.armed;
  const std::optional<LeaseTerms>& wanted = store_.wanted().pair.armed;
  return terms && wanted && wanted->within(*terms) && same_mailbox(basis_.digest(), terms->arbiter);
}

bool PartnerLeases::pool_armed(PoolIndex pool) const {
  const auto armed = [this](const PoolDurable& record) {
    return record.armed.value() != 0 && record.armed == record.epoch && record.owner == config_.partner;
  };
  return armed(store_.durable(pool)) && armed(store_.wanted(pool)) && (!partner_.view() || same_arbiter()) &&
         same_mailbox(basis_.digest(), store_.durable(pool).mailbox);
}

}  // namespace hapair::agent
