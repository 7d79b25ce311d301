// Adds what is known about the partner.
#pragma once

#include "agent/core/partner/partner_tracker.h"
#include "tests/unit/agent/core/node_rig.h"
#include "tests/unit/agent/core/partner_block.h"

namespace hapair::agent {

class PartnerRig : public NodeRig {
 protected:
  PartnerRig() {
    theirs_.node_state = NodeState::serving;
    theirs_.pools = {{config_.pools[0].name, Epoch(3), Epoch(), PoolOwner::publisher, PoolState::serving}};
  }

  void verdict(Verdict verdict) {
    heartbeat::Assessment assessment;
    assessment.verdict = verdict;
    assessment.since = now_;
    if (const auto before = partner_.assess(now_, assessment)) partner_.open_decision(now_, before->verdict);
    out_.take();
  }
  // The partner publishes theirs_, having seen this node's publication `saw`.
  PartnerStatus::News publish(std::uint64_t saw = 0) {
    return partner_.on_block(
        now_, with_extension({write_block(theirs_, ++serial_, 9, 0, saw, config_.run_id), boot(7)}, theirs_));
  }
  void prove(ProofSource source) { partner_.prove_down({source, ProofScope::node, now_}, now_); }
  void sight(std::uint8_t boot_number, ccm::BootPhase phase) {
    heartbeat::Sighting sighting;
    sighting.when = now_;
    sighting.boot_id = boot(boot_number);
    sighting.phase = phase;
    partner_.on_sighting(sighting);
  }

  PublishedView theirs_;
  std::uint64_t serial_ = 10;
  PartnerTracker& partner_ = state_.partner;
};

}  // namespace hapair::agent
