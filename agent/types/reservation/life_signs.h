// Signs of life on reserved disks. Each REGISTER raises a disk's generation counter, even if the key stays the same
// (SPC-4, 6.15.2). So an owner registers again while it hears nothing from its partner, which reads the counters.
#pragma once

#include <vector>

#include "agent/types/reservation/orders.h"

namespace hapair::agent {

struct RecordedPool {
  Disks disks;
  bool being_taken = false;  // a start has yet to replace the partner's reservation, so that is no preemption
};

// Raises the counters of each pool that this node holds, without ever undoing a preemption. Returns kReserveDone if a
// counter of every pool has moved, kReserveNotHeld if there are no pools, or else kReservePreempted or kReserveFailed.
ReserveAnswer give_sign(std::vector<RecordedPool>& pools, const Keyring& keys);

// Reads disks that this node does not hold. `message` is the sum of the counters of the disks that the partner has
// reserved, or empty if there are none. Returns kReserveDone if every disk answered, kReserveDegraded if some did, and
// otherwise kReserveFailed.
ReserveAnswer read_signs(Disks& disks, const Keyring& keys);

}  // namespace hapair::agent
