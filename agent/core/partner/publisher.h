// Publishes this node's status and boot phase, and acknowledges the partner's status when that asks for an answer.
#pragma once

#include <cstdint>
#include <utility>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/disk_contact.h"
#include "agent/core/partner/partner_tracker.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Publisher {
 public:
  Publisher(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store,
            const PartnerTracker& partner, const DiskContact& contact);

  // Sets the status that is shown before the first step.
  void reset(PublishedView view) { shown_ = std::move(view); }
  void update(Instant now, PublishedView view);
  void set_faults(NodeFaults faults) { faults_ = faults; }
  // The engine finds these itself.
  void set_storage_faults(NodeFaults faults) { storage_faults_ = faults; }
  [[nodiscard]] NodeFaults faults() const {
    return {static_cast<std::uint16_t>(faults_.node | storage_faults_.node),
            static_cast<std::uint16_t>(faults_.unready | storage_faults_.unready)};
  }
  [[nodiscard]] std::uint16_t node_faults() const { return faults().node; }
  [[nodiscard]] bool unready(PoolIndex pool) const { return (faults().unready >> pool & 1U) != 0; }
  // The next update publishes even if the status is the same.
  void republish() { forced_ = true; }
  // `unknown` keeps the current phase.
  void set_phase(ccm::BootPhase phase);
  // An earlier hapaird may have left the phase at storage-stopping, which makes the partner wait.
  void on_own_phase(ccm::BootPhase phase);

  // The serial of the publication at the end of this step.
  [[nodiscard]] std::uint64_t next_serial() const { return serial_ + 1; }
  [[nodiscard]] ccm::AgentBlockLayout block() const;
  [[nodiscard]] ccm::AgentExtensionLayout extension() const { return write_extension(shown_); }

 private:
  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  const DiskContact& contact_;
  PublishedView shown_;
  NodeFaults faults_;
  NodeFaults storage_faults_;
  bool forced_ = false;
  std::uint64_t serial_ = 1;
  std::uint64_t acknowledged_serial_ = 0;
  std::uint64_t acknowledged_run_id_ = 0;
  ccm::BootPhase phase_ = ccm::BootPhase::unknown;
};

}  // namespace hapair::agent
