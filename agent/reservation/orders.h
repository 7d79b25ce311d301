// What hapair-reserve is asked to do with a list of disks: as a resource of a pool (start, stop, monitor), as a fence,
// and to look before anything runs. The disks are asked beside each other.
#pragma once

#include <string>

#include "agent/reservation/each_disk.h"
#include "agent/reservation/key.h"

namespace hapair::agent {

// Exit codes: of a resource as of an OCF agent, of a fence as of a fence agent.
inline constexpr int kReserveDone = 0;
inline constexpr int kReserveFailed = 1;      // of a fence: nothing was done to any disk
inline constexpr int kReserveUnclear = 3;     // of a fence: some of it may have been done
inline constexpr int kReservePreempted = 4;   // of a sign of life
inline constexpr int kReserveNotHeld = 7;     // of a monitor
inline constexpr int kReserveDegraded = 190;  // of a monitor: held, and something is amiss
inline constexpr int kFenceStatusOff = 2;
// Not 2, which would say of a fence's status that the partner is off.
inline constexpr int kReserveUsage = 64;

struct ReserveAnswer {
  int code = kReserveFailed;
  std::string words;  // one line; may be empty on success
};

struct ReserveRules {
  std::size_t max_missing = 0;  // disks that this node may be without
  bool preempt = true;          // false if the partner may serve the pool
  bool register_paths = false;  // of a monitor
  // The disks were found below the pool's storage. One that cannot be reserved counts as missing, and one that the
  // partner has taken means that all are lost.
  bool follows = false;
};

// Changes nothing on any disk where one of them is refused. A disk that was missing is not taken before the next start.
ReserveAnswer start_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
struct StopAnswer {
  ReserveAnswer answer;
  bool all_were_held = false;
};
StopAnswer stop_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
ReserveAnswer monitor_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});
ReserveAnswer check_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules = {});

// A fence of the partner: `others` become this node's own, so that the partner's writes to them are refused. `held` are
// those that this node has taken for the pools that it serves: it looks before and afterwards whether they are still
// its own, and confirms nothing where one is not. Of two nodes that do so to each other at once, at most one is
// confirmed: its last look came before the other's preemption, so the other's last look shows that preemption's
// counterpart. `max_missing` applies only to `held`, and is less than any pool's number of disks. All of `others` must
// be taken, because the partner may reach a disk that this node cannot.
ReserveAnswer fence_by_reservation(Disks& held, Disks& others, const Keyring& keys, const ReserveRules& rules = {});
ReserveAnswer status_of_fence(Disks& held, Disks& others, const Keyring& keys, const ReserveRules& rules = {});

}  // namespace hapair::agent
