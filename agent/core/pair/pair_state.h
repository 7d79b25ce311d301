// What this node knows about itself, its partner and the pools. Each part refers only to those above it.
#pragma once

#include <utility>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/directive_set.h"
#include "agent/core/node/evacuation.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/copies.h"
#include "agent/core/partner/disk_contact.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/partner/publisher.h"
#include "agent/core/partner/storage_records.h"
#include "agent/core/pool/pool_machine.h"
#include "agent/core/pool/storage_sighting.h"
#include "heartbeat/local_health.h"

namespace hapair::agent {

struct PairState {
  PairState(EngineConfig initial, msg::Wording wording) : config(std::move(initial)), out(config, wording) {}
  PairState(const PairState&) = delete;
  PairState& operator=(const PairState&) = delete;

  [[nodiscard]] bool partner_can_take(PoolIndex pool) const {
    return partner.can_take(pool) && copies.partner_eligible(pool);
  }
  // A round is in flight, or has ended before its power-off took effect.
  [[nodiscard]] bool may_switch_off_partner(const FenceCoordinator& fence) const {
    return fence.in_flight() || partner.outgoing_power_off().until() > lifecycle.last_step();
  }
  [[nodiscard]] bool partner_serves(PoolIndex pool) const {
    return partner.responds() && partner.pool(pool) != nullptr && partner.pool(pool)->state == PoolState::serving;
  }
  // As in an outage of the array. A stop would then only turn the clients' wait into errors.
  [[nodiscard]] bool no_node_could_start(PoolIndex pool) const {
    if (!publisher.unready(pool)) return false;
    const heartbeat::Verdict verdict = partner.verdict();
    if (partner.proven_down() || verdict == heartbeat::Verdict::leaving || verdict == heartbeat::Verdict::rebooted ||
        verdict == heartbeat::Verdict::agent_hung)
      return true;
    const PartnerPool* theirs = partner.responds() ? partner.pool(pool) : nullptr;
    return theirs != nullptr && !may_run(*theirs) && (theirs->unready || !partner_can_take(pool));
  }

  EngineConfig config;
  Outbox out;
  Lifecycle lifecycle;
  heartbeat::Strain strain;
  OwnershipStore store{config};
  InhibitionSet inhibitions{config, out, lifecycle, store};
  DirectiveSet directives{config, out, lifecycle, store};
  PoisonState poison;
  Evacuation evacuation;
  PartnerTracker partner{config, out};
  CopyLeases copy_leases{config, lifecycle, store, partner};
  Copies copies{config, out, store, partner, copy_leases};
  DiskContact contact{out, partner};
  PartnerOwnership ownership{config, store, partner};
  Publisher publisher{config, out, lifecycle, store, partner, contact};
  StorageRecords storage_records{config, out, store, partner};
  std::vector<StorageSighting> sightings = std::vector<StorageSighting>(config.pools.size());
  Pools pools = make_pools(config, out, store);  // only PoolDriver changes them
};

}  // namespace hapair::agent
