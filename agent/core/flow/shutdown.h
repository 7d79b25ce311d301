// Begins a shutdown, and decides when hapaird may exit. The reconciler hands the pools over meanwhile.
#pragma once

#include "agent/core/flow/poison_handler.h"
#include "agent/core/flow/stop_recovery.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Shutdown {
 public:
  Shutdown(Outbox& out, Lifecycle& lifecycle, const OwnershipStore& store, const InhibitionSet& inhibitions,
           const PartnerTracker& partner, Pools& pools, const LeaseManager& leases, const PoisonHandler& poisoning,
           const StopRecovery& stops);

  void begin(Instant now, const ShutdownAsked& asked);
  [[nodiscard]] bool may_exit() const;

 private:
  Outbox& out_;
  Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  Pools& pools_;
  const LeaseManager& leases_;
  const PoisonHandler& poisoning_;
  const StopRecovery& stops_;
};

}  // namespace hapair::agent
