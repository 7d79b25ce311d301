#include "agent/core/placement/pair_placement.h"

#include "agent/core/partner/silence.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

PairPlacement::PairPlacement(const EngineConfig& config, const InhibitionSet& inhibitions,
                             const PartnerTracker& partner, const Pools& pools, const Copies& copies,
                             const LeaseSource& source)
    : config_(config), inhibitions_(inhibitions), partner_(partner), pools_(pools), copies_(copies), source_(source) {}

bool PairPlacement::claim_holds(Instant now, PoolIndex pool) const {
  if (!copies_.eligible(pool)) return false;
  if (partner_.proof().covers(pool)) return true;
  const Verdict verdict = partner_.verdict();
  const Claim& claim = pools_[pool].claim();
  switch (claim.cause) {
    case ClaimCause::force:
      // Without a fence, only the lease's expiry can prove the claim, and the partner keeps renewing it.
      return (config_.policy.fences && !claim.fence_failed) || !partner_.responds() || !source_.partner_is_member();
    case ClaimCause::operator_: {
      const bool heard_again =
          claim.made_in_silence && (verdict == Verdict::interconnect_lost || verdict == Verdict::leaving);
      return !partner_.responds() && verdict != Verdict::rebooted && !heard_again;
    }
    case ClaimCause::request:
      if (partner_.responds()) return false;
      break;
    case ClaimCause::verdict:
      if (inhibitions_.blocks_takeover(pool) && !source_.claim_committed(pool)) return false;
      if (partner_.wants_fence(pool)) return true;
      break;
  }
  const std::optional<Instant> due = partner_.down_at();
  return is_silent(verdict) || (due && now >= *due && !source_.partner_keeps_lease());
}

}  // namespace hapair::agent
