// Tests that a disk rejects the writes of a node that was preempted, while the other node serves the pool. The standby
// registers a trial key, which the owner preempts as a fence would. No data is changed: see
// ReservableDisk::try_write().
#pragma once

#include <functional>

#include "agent/types/reservation/orders.h"

namespace hapair::agent {

// Waits a moment. Returns false if it has waited long enough.
using Pause = std::function<bool()>;

// The standby's part, for each path of each disk. `new_pause` is called for each wait. It leaves no registration.
ReserveAnswer test_writes(Disks& disks, const Keyring& keys, const std::function<Pause()>& new_pause);
// One turn of the owner's part. It preempts nothing but the partner's trial key.
void preempt_trial_keys(Disks& disks, const Keyring& keys);

}  // namespace hapair::agent
