// Signs of life on reserved disks. Each REGISTER raises a disk's generation counter, even if the key stays the same
// (SPC-4, 6.15.2). So an owner registers again while it hears nothing from its partner, which reads the counters.
#pragma once

#include <vector>

#include "agent/reservation/orders.h"

namespace hapair::agent {

// For the disks of each pool that this node holds. It never undoes a preemption. The codes are kReserveDone if a
// counter of every pool has moved, kReserveNotHeld without pools, kReservePreempted, and kReserveFailed.
ReserveAnswer give_sign(std::vector<Disks>& pools, const Keyring& keys);

// For the disks that this node does not hold. `message` is the sum of the counters of those that the partner has
// reserved, or empty if it has none. The codes are kReserveDone if every disk answered, kReserveDegraded if some did,
// and kReserveFailed.
ReserveAnswer read_signs(Disks& disks, const Keyring& keys);

}  // namespace hapair::agent
