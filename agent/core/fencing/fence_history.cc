#include "agent/core/fencing/fence_history.h"

#include <vector>
#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/model/inhibition.h"

namespace hapair::agent {

FenceHistory::FenceHistory(const EngineConfig& config, Outbox& out, InhibitionSet& inhibitions,
                           const PartnerTracker& partner, const Pools& pools)
    : config_(config), out_(out), inhibitions_(inhibitions), partner_(partner), pools_(pools) {}

void FenceHistory::record(Instant now, const FenceReport& report) {
  last_ = report;
  if (report.result != FenceResult::confirmed || report.by_partner) return;
  if (!partner_.proven_down()) first_proven_at_ = now;
  proof_ = report;
  proven_at_ = now;
  proven_boot_ = partner_.sighting() ? partner_.sighting()->boot_id : partner_.status().boot_id();
}

// The pools may already have been served twice, which cannot be undone. But the device is not used automatically again
// until somebody has checked it. A device that only takes the disks away leaves the partner running by design.
void FenceHistory::check_proof(Instant now) {
  const auto& seen = partner_.sighting();
  const bool fenced = partner_.proof().is_from(ProofSource::fence) || partner_.proof().is_from(ProofSource::operator_);
  if (!fenced || !shows_life(partner_.verdict()) || !seen || seen->when <= proven_at_) return;
  if (!proven_boot_.known() || seen->boot_id != proven_boot_ || proof_.by_disks) return;
  if (!proof_.by_operator)
    inhibitions_.set_by_agent(now, Inhibited::takeover, out_.render(msg::DeviceWasWrong{proof_.device}));
  std::vector<PoolIndex> taken;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].taken_by_fence() && pools_[i].since() >= first_proven_at_) taken.push_back(i);
  }
  out_.log(now, partner_.decision(), msg::FenceWasWrong{proof_, msg::list_of(config_, taken)});
}

}  // namespace hapair::agent
