// Registers paths of a multipath disk that were down or did not exist when it was taken.
//
// A registration always succeeds and lets the path write, so one that came just after a preemption would undo a fence.
// The disk's I/O is therefore paused from before the registration until this node has seen that it still holds the
// reservation, or has removed its registrations again.
#pragma once

#include <string>

#include "agent/types/reservation/key.h"
#include "agent/types/reservation/reservable_disk.h"

namespace hapair::agent {

// Both return what went wrong; empty if nothing did.
std::string register_returned_paths(ReservableDisk& disk, const Keyring& keys);
// Ends a pause as soon as that is safe, even if a killed process began it.
std::string end_pause(ReservableDisk& disk, const Keyring& keys);

// For a path that multipath does not use yet, and so needs no pause: registers it if `key` holds its disk. Returns
// false if the path must not be used, because it may be registered after a preemption.
[[nodiscard]] bool register_new_path(ReservableDisk& path, ReservationKey key);

}  // namespace hapair::agent
