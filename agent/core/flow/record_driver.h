// Loads the ownership record at the start, writes it after each step, and lets the pools that waited for a write go on.
#pragma once

#include <cstdint>
#include <string>

#include "agent/core/fencing/fence_limit.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/directive_set.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class RecordDriver {
 public:
  RecordDriver(Outbox& out, Lifecycle& lifecycle, OwnershipStore& store, InhibitionSet& inhibitions,
               DirectiveSet& directives, Pools& pools, LeaseManager& leases, FenceLimit& limit,
               const Placement& placement, PoolDriver& driver);

  void start(Instant now, const Started& event);
  // An operator gives up the unreadable record. Returns the decision.
  std::uint64_t discard(Instant now, const std::string& by);
  // One write for everything that changed in this step.
  void flush(Instant now);
  void on_written(Instant now, std::uint64_t generation);
  void on_failed(Instant now, const NotDurable& event);

 private:
  void go_offline(Lifecycle::Offline cause, std::string reason, msg::Waiting waiting);
  void probe_all(Instant now, std::uint64_t decision);

  Outbox& out_;
  Lifecycle& lifecycle_;
  OwnershipStore& store_;
  InhibitionSet& inhibitions_;
  DirectiveSet& directives_;
  Pools& pools_;
  LeaseManager& leases_;
  FenceLimit& limit_;
  const Placement& placement_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
