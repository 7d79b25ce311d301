// What this node knows about one pool's slot on the mailbox disks, and the ballot that it runs there.
#pragma once

#include <cstdint>
#include <optional>

#include "ccm/base/time.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

enum class PoolBallot : std::uint8_t { none, learn, own, claim, witness };

struct PoolSlot {
  PoolBallot running = PoolBallot::none;
  Instant began_at;   // of the newest ballot
  Instant ballot_at;  // the earliest start of the next ballot
  std::optional<ccm::OwnershipDecision> newest;
  std::optional<ccm::OwnershipValue> vote;  // in the instance after `newest`
  bool current = false;                     // `newest` was learned in the pool's current state
  bool loss_logged = false;
};

}  // namespace hapair::agent
