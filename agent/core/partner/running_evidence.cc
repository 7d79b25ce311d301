#include "agent/core/partner/running_evidence.h"

namespace hapair::agent {

using heartbeat::Verdict;

void RunningEvidence::on_verdict(Instant now, Verdict before, Verdict verdict) {
  unreachable_ = verdict == Verdict::unreachable;
  switch (verdict) {
    case Verdict::unknown:  // the local ccmd is down, so the silence proves nothing
      blind_since_ = now;
      return;
    case Verdict::unreachable:
      if (blind_since_) {
        if (before != Verdict::unreachable) blind_since_ = now;
        return;
      }
      [[fallthrough]];
    case Verdict::rebooted:
    case Verdict::panicked:
      runs_ = false;
      break;
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::hung:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
    case Verdict::interconnect_lost:
    case Verdict::unproven:
      runs_ = true;
      last_seen_ = verdict;
      break;
    case Verdict::ccm_gone:  // only ccmd is gone, so keep the earlier evidence
      break;
  }
  blind_since_.reset();
}

bool RunningEvidence::runs(Instant now, Duration heartbeats_end) const {
  const bool searched_in_vain = blind_since_ && unreachable_ && now - *blind_since_ >= heartbeats_end;
  return runs_ && !searched_in_vain;
}

}  // namespace hapair::agent
