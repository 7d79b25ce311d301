// Why a pool does not move on. The rule that waits records it, and the status only puts it into words.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "agent/core/fencing/fence_rule.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// What a rule waits for.
enum class Wait : std::uint8_t {
  own_lease,        // nothing is missing but this node's lease
  partner_lease,    // the expiry of the partner's lease, which has a known time
  arbiter,          // the arbiter, before that wait can begin
  operator_,        // a command, because the partner is down and the pool is not taken over automatically
  partner_report,   // the partner's word on which pools it serves
  time_alone,       // the same, but only for a while: then the lease decides
  partner_demoted,  // under Pacemaker: the end of the partner's own promotion
  other_promoted,   // under Pacemaker: the promotion of a pool that may overlap this one
  cluster_fence,    // under Pacemaker: a fence of the silent partner
};

class PoolWait {
 public:
  // Called before the pool's rules run.
  void restart() {
    reasons_ = 0;
    due_.reset();
  }
  void add(Wait reason) { reasons_ |= bit(reason); }
  // Returns true if `end` lies ahead, and then wakes the engine at that time.
  bool until(Instant now, Instant end) {
    if (now < end) due_ = std::min(due_.value_or(end), end);
    return now < end;
  }

  [[nodiscard]] bool has(Wait reason) const { return (reasons_ & bit(reason)) != 0; }
  [[nodiscard]] std::optional<Instant> due() const { return due_; }

  FenceRule fence = FenceRule::not_needed;  // decided after the pool's rules

 private:
  static unsigned bit(Wait reason) { return 1U << std::to_underlying(reason); }

  unsigned reasons_ = 0;
  std::optional<Instant> due_;
};

}  // namespace hapair::agent
