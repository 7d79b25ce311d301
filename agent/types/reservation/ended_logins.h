// Removes the keys that ended logins have left on a multipath disk, because arrays have room for few.
//
// Only a preemption removes the key of another nexus, and it hits every nexus with that key except the sender. So:
//  1. The other working paths change to the spare key. The path that holds the reservation keeps the node's key.
//  2. That path preempts the node's key.
//  3. The others change back.
// Each working path stays registered throughout, so no write is refused. No step registers a path, so none can undo a
// fence. If the process is killed, the next monitor finds the paths that have the spare key.
#pragma once

#include "agent/types/reservation/key.h"
#include "agent/types/reservation/reservable_disk.h"

namespace hapair::agent {

// Does nothing unless this node holds the disk, and all paths are known to be registered.
void remove_ended_logins(ReservableDisk& disk, const Keyring& keys);

}  // namespace hapair::agent
