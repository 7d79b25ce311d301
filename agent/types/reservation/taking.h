// Takes, checks and releases one disk. Each step depends on the disk's latest answer, and success is reported only
// after a final read.
//
// A node holds a disk if it is registered with this boot's key, has the reservation (write-exclusive, registrants
// only), and nobody else is registered. Only this pair's keys are ever preempted.
#pragma once

#include <expected>
#include <set>
#include <string>

#include "agent/types/reservation/key.h"
#include "agent/types/reservation/reservable_disk.h"

namespace hapair::agent {

struct TakingStep {
  enum class Kind : std::uint8_t {
    done,
    reserve,
    preempt,  // removes the registrations of `subject`, and takes over its reservation
    refused,  // see `why`
  };
  Kind kind = Kind::done;
  ReservationKey subject;
  std::string why;
};
// The next step towards holding the disk. This node must already be registered.
TakingStep next_step(const std::string& disk, const DiskReservations& disk_state, const Keyring& keys);

// Why this pair must not touch the disk; empty if it may.
std::string refusal(const std::string& disk, const DiskReservations& disk_state, const Keyring& keys);

// On success, returns a warning, such as a path that does not answer, or an empty string.
std::expected<std::string, std::string> take(ReservableDisk& disk, const Keyring& keys, bool preempt = true);
// Why the disk cannot be taken without preempting the partner; empty if it can.
std::string used_by_partner(const std::string& disk, const DiskReservations& disk_state, const Keyring& keys);

// The paths that are known to be registered, while the disk lists this node's key `keys` times.
std::set<std::size_t> registered_paths(const ReservableDisk& disk, std::size_t keys);

struct DiskStatus {
  enum class State : std::uint8_t {
    held,      // `message` describes any problem
    not_held,  // not registered
    shared,    // registered, and not the holder
    unclear,   // the disk cannot be asked
  };
  State state = State::unclear;
  std::string message;
  bool preempted = false;  // the partner has the reservation
};
DiskStatus inspect_disk(ReservableDisk& disk, const Keyring& keys);

struct GivenUp {
  bool was_held = false;  // this node held the disk before the release
  std::string message;    // set if the release could not be sent
};
// Releases the disk, and never fails. If the disk does not answer, the partner preempts the remaining registrations.
GivenUp give_up(ReservableDisk& disk, const Keyring& keys);

}  // namespace hapair::agent
