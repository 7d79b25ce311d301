#include "agent/core/partner/publisher.h"

#include <algorithm>
#include <optional>

#include "agent/core/model/model.h"

namespace hapair::agent {

Publisher::Publisher(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store,
                     const PartnerTracker& partner, const DiskContact& contact)
    : config_(config), out_(out), lifecycle_(lifecycle), store_(store), partner_(partner), contact_(contact) {}

// A status that only acknowledges the partner's is published only on request, to avoid an endless exchange.
void Publisher::update(Instant now, PublishedView view) {
  view.faults = faults();
  const std::optional<PartnerView>& theirs = partner_.view();
  const bool reliable = theirs && !store_.doubtful();
  const bool unheard = contact_.lost(now);
  const auto asks = [](const PartnerPool& pool) {
    return pool.request != PoolRequest::none || pool.copy.request == CopyRequest::prepare;
  };
  const bool asked = lifecycle_.active() && reliable && !unheard &&
                     (theirs->serial != acknowledged_serial_ || theirs->run_id != acknowledged_run_id_) &&
                     (theirs->lease.wants_acknowledgment || std::ranges::any_of(theirs->pools, asks));
  // The acknowledged run ID tells the partner that it is heard. Clearing it is safe even if the record is in doubt.
  const std::uint64_t heard_run_id = unheard ? 0 : reliable ? theirs->run_id : acknowledged_run_id_;
  const bool contact_changed = lifecycle_.active() && heard_run_id != acknowledged_run_id_;
  if (!std::exchange(forced_, false) && view == shown_ && !asked && !contact_changed) return;
  shown_ = std::move(view);
  ++serial_;
  if (!lifecycle_.offline()) acknowledged_run_id_ = heard_run_id;
  if (!lifecycle_.offline() && reliable) acknowledged_serial_ = theirs->serial;
  if (unheard) acknowledged_serial_ = 0;
  out_.publish();
}

void Publisher::set_phase(ccm::BootPhase phase) {
  if (phase != ccm::BootPhase::unknown && std::exchange(phase_, phase) != phase) out_.send_first(SetPhase{phase});
}

void Publisher::on_own_phase(ccm::BootPhase phase) {
  if (phase == ccm::BootPhase::storage_stopping && phase_ == ccm::BootPhase::unknown)
    set_phase(ccm::BootPhase::storage_starting);
}

ccm::AgentBlockLayout Publisher::block() const {
  return write_block(shown_, serial_, config_.run_id, config_.shared_config_hash, acknowledged_serial_,
                     acknowledged_run_id_);
}

}  // namespace hapair::agent
