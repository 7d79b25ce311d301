// The actions of hapair-reserve on a list of disks: start, stop and monitor for a resource, a fence, and a check. The
// disks are accessed in parallel.
#pragma once

#include <string>

#include "agent/types/reservation/each_disk.h"
#include "agent/types/reservation/key.h"

namespace hapair::agent {

// Exit codes: like an OCF agent's for a resource, and like a fence agent's for a fence.
inline constexpr int kReserveDone = 0;
inline constexpr int kReserveFailed = 1;      // fence: no disk was changed
inline constexpr int kReserveUnclear = 3;     // fence: some disks may have been changed
inline constexpr int kReservePreempted = 4;   // pulse: the partner has preempted this node
inline constexpr int kReserveNotHeld = 7;     // monitor: this node does not hold the disks
inline constexpr int kReserveDegraded = 190;  // monitor: held, but with a problem
inline constexpr int kFenceStatusOff = 2;
// The usage error is not 2, because a fence's status uses 2 for "off".
inline constexpr int kReserveUsage = 64;

struct ReserveAnswer {
  int code = kReserveFailed;
  std::string message;      // one line; may be empty on success
  bool untouched = false;   // start: it failed before it changed any disk
  bool unanswered = false;  // monitor: it failed only because disks do not answer
};

struct ReserveRules {
  std::size_t max_missing = 0;  // how many disks may be missing
  bool preempt = true;          // false if the partner may serve the pool
  bool register_paths = false;  // monitor: also register multipath paths that have returned
  bool keep = false;            // stop: leave the disks reserved
  // True if the disks were discovered from the pool's storage, not listed. A disk that cannot be reserved then counts
  // as missing, and if the partner has taken one disk, all count as lost.
  bool follows = false;
};

// If the initial check refuses any disk, no disk is changed. A missing disk stays unreserved until the next start.
ReserveAnswer start_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
struct StopAnswer {
  ReserveAnswer answer;
  bool all_were_held = false;
};
StopAnswer stop_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
// A stop that changes no reservation.
StopAnswer keep_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
ReserveAnswer monitor_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
ReserveAnswer check_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});

// Fences the partner by taking over `others`, so that they refuse its writes. `held` are the disks of this node's own
// pools. They are checked before and after, and the fence is not confirmed if one is lost.
//
// If both nodes do this at once, at most one is confirmed. A confirmed node's last check came before the other's
// preemption, so the other's last check sees its own disks preempted.
//
// `max_missing` applies only to `held`, and is less than any pool's number of disks. All of `others` must be taken,
// because the partner may reach a disk that this node cannot.
ReserveAnswer fence_by_reservation(Disks& held, Disks& others, const Keyring& keys, const ReserveRules& rules = {});
ReserveAnswer status_of_fence(Disks& held, Disks& others, const Keyring& keys, const ReserveRules& rules = {});

}  // namespace hapair::agent
