// The only place in agent/core that reads which arbiter is configured. Changing the arbiter needs a restart.
#pragma once

#include <memory>

#include "agent/core/fencing/power_poll.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/message.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "heartbeat/local_health.h"

namespace hapair::agent {

struct Arbitration {
  msg::Wording wording;
  bool uses_leases = false;
};
Arbitration arbitration_of(const EnginePolicy& policy);

std::unique_ptr<LeaseSource> make_lease_source(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle,
                                               const OwnershipStore& store, const PartnerTracker& partner,
                                               const Pools& pools, const LeaseBasis& basis,
                                               const PartnerLeases& partner_leases);
std::unique_ptr<Placement> make_placement(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle,
                                          const heartbeat::Strain& strain, const OwnershipStore& store,
                                          const InhibitionSet& inhibitions, const PoisonState& poison,
                                          const PartnerTracker& partner, const PartnerOwnership& ownership,
                                          const Pools& pools, const LeaseSource& source, const PowerPoll& power);

}  // namespace hapair::agent
