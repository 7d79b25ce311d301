// Which proofs cancel the lease of a single pool without the partner's agreement.
#pragma once

#include "agent/core/partner/partner_tracker.h"

namespace hapair::agent {

// A partner that has only announced its shutdown may be back already, and be waiting for the lease to expire.
inline bool proof_cancels_leases(const PartnerTracker& partner) {
  return partner.proven_down() && !partner.proof().is_from(ProofSource::shutdown);
}

}  // namespace hapair::agent
