#include "agent/core/arbitration.h"

#include "agent/core/lease/mailbox_source.h"
#include "agent/core/lease/quorum_source.h"
#include "agent/core/placement/cluster_notifier.h"
#include "agent/core/placement/pacemaker_placement.h"
#include "agent/core/placement/pair_placement.h"

namespace hapair::agent {

Arbitration arbitration_of(const EnginePolicy& policy) {
  return {.wording = {.pacemaker = policy.cluster_decides, .corosync = policy.lease_arbiter == LeaseArbiter::quorum},
          .uses_leases = policy.lease_arbiter != LeaseArbiter::none};
}

std::unique_ptr<LeaseSource> make_lease_source(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle,
                                               const OwnershipStore& store, const PartnerTracker& partner,
                                               const Pools& pools, const LeaseBasis& basis,
                                               const PartnerLeases& partner_leases) {
  switch (config.policy.lease_arbiter) {
    case LeaseArbiter::mailbox:
      return std::make_unique<MailboxSource>(config, out, store, partner, pools, basis, partner_leases);
    case LeaseArbiter::quorum:
      return std::make_unique<QuorumSource>(config, out, lifecycle, store, partner, pools, basis, partner_leases);
    case LeaseArbiter::none:
      break;
  }
  return std::make_unique<LeaseSource>();
}

std::unique_ptr<Placement> make_placement(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle,
                                          const heartbeat::Strain& strain, const OwnershipStore& store,
                                          const InhibitionSet& inhibitions, const PoisonState& poison,
                                          const PartnerTracker& partner, const PartnerOwnership& ownership,
                                          const Pools& pools, const LeaseSource& source, const PowerPoll& power) {
  if (!config.policy.cluster_decides)
    return std::make_unique<PairPlacement>(config, inhibitions, partner, ownership, pools, source);
  return std::make_unique<PacemakerPlacement>(
      out, lifecycle, store, poison, partner, ownership, pools,
      ClusterNotifier(config, out, lifecycle, strain, store, partner, ownership, power));
}

}  // namespace hapair::agent
