// A pool's states on one node, and all transitions between them, as data. The engine follows the table, the log shows
// its texts, and `hapair fsm` draws it.
//
// Every (state, event) pair is either in the table or listed as ignored with a reason. A test checks that.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace hapair::agent {

// Wire format (the partner reads it): values are never reused.
enum class PoolState : std::uint8_t {
  probing = 0,     // checks which resources run, until every monitor has answered
  unsettled = 1,   // stopped here, and the owner is unknown until the partner's page is read
  asking = 2,      // asks the partner to confirm that it neither holds nor claims it
  elsewhere = 3,   // the partner owns it
  requesting = 4,  // asks the partner to release it, until the release or a timeout
  claiming = 5,    // the claim is being written
  fencing = 6,     // the claim is durable; waits for proof that the partner has stopped
  acquiring = 7,   // has a permit; the new epoch is being written
  starting = 8,
  serving = 9,
  stopping = 10,
  releasing = 11,  // everything is stopped; the release is being written
  released = 12,   // offered to the partner, until it takes it or a timeout
  failed = 13,     // it could not be stopped or released; still this node's if the record says so
};
inline constexpr std::uint8_t kPoolStates = 14;
std::string_view text_of(PoolState state);

enum class PoolEvent : std::uint8_t {
  all_running,  // this event and the next two are probe results
  some_running,
  none_running,
  partner_holds,     // the partner's page: it has the pool
  partner_vacant,    // the partner's page: it neither has nor offers it
  partner_released,  // the partner's page: stopped, and offered
  partner_wants,     // the partner's page: asks for it
  partner_answered,  // the partner's page: it saw the request, and neither has nor claims the pool
  partner_vetoes,    // the partner's page: it refuses to hand it over
  superseded,        // the partner runs it at a higher epoch than this node's
  partner_down,      // the verdict allows a takeover, and has lasted for its timeout
  partner_rebooted,  // the partner has rebooted since it held the pool
  reboot_proved,     // the claim is durable, and that reboot is its proof
  poisoned,          // the partner has told this node to stop every pool (PoisonHandler)
  partner_back,      // the verdict no longer supports the claim: the partner is back, or its state is unknown
  durable,           // the write that this pool waited for is on disk
  not_durable,       // that write failed
  fence_confirmed,
  fence_failed,  // this fence round failed; another will be tried
  fence_given_up,
  all_started,
  start_failed,
  all_stopped,
  stop_failed,
  resource_lost,
  lease_lost,     // the lease has expired, or the partner's claim is decided
  lease_expired,  // the partner's lease must have expired since this node's claim was decided
  bound_passed,   // the state has timed out
  giveback_due,   // the home node was stable for long enough
  operator_takeover,
  operator_force,
  operator_giveback,
  cluster_order,    // Pacemaker has promoted it here (PacemakerPlacement)
  cluster_vouches,  // the promotion is the proof that the unreachable partner has stopped it
  cluster_demote,   // it runs here or is requested, but Pacemaker does not want it here
  shutdown,
  retry_stop,     // the pause after a failed stop is over
  roll_back,      // the stop keeps failing, so serve the pool here again
  evacuate,       // another pool cannot be stopped, so this node will be reset
  partner_stuck,  // the partner cannot stop it, and asks to be fenced
  partner_able,   // it failed here, and the partner can now try it
  network_lost,   // the partner's client network has been better for long enough
  operator_stop,  // an operator has stopped the pool, or a reload removes it
  standby,        // this node is in standby, and the partner can take the pool
  copy_lost,      // only the partner's copy is current
  still_owned,    // this node has kept it through a stop, and the partner cannot be asked
};
inline constexpr std::uint8_t kPoolEvents = 46;
std::string_view text_of(PoolEvent event);

// A transition's condition. PoolMachine takes the first row whose guard holds.
enum class Guard : std::uint8_t {
  always,
  held_here,           // the record: owned here, not released, written in this boot
  offered_here,        // the record: released by this node in this boot
  partners_by_record,  // the record: the partner's, as seen in this boot
  runs_above,          // the partner runs it, and its ownership is the newer one
  home_or_owner_here,  // this node is the pool's home, or its recorded owner
  owner_here,          // the record names this node as the owner
  may_take,            // this node is not shutting down, and the pool has not failed here
  automatic_may_take,  // may_take, and automatic takeover is on
  partner_alive,
  hands_over,        // a shutdown hands the pools over
  was_superseded,    // it was stopped because the partner has a newer ownership
  was_stray,         // it was stopped because this node never owned it
  was_poisoned,      // it was stopped on the partner's order
  by_partner,        // the fence was confirmed by the partner itself
  lease_awaited,     // it is stopped, and starts when there is a lease
  lease_may_return,  // its lease expired, but no claim is known, so it is still this node's
  give_back_home,    // the partner did not take the offer, so this node may serve it again
  taker_in_standby,  // it was stopped for the partner, which would no longer take it
  taker_is_deaf,     // it was stopped for the partner, but the nodes cannot hear each other
  clusters_held,     // held_here, and Pacemaker places the pools
  cluster_decides,   // Pacemaker places the pools
  clusters_to_give,  // Pacemaker wants it elsewhere, and only the record says that it is this node's
  may_claim,         // automatic_may_take, and this node has met its partner, or can do without
  partner_proven_down,
  retries_here,      // it failed here, and the partner cannot take it
  retry_awaited,     // it is stopped, and is retried after a pause
  stop_wanted,       // see PoolEvent::operator_stop
  held_but_stopped,  // both held_here and stop_wanted
  was_stopped,       // the stop was caused by PoolEvent::operator_stop
  held_back,         // it was not started because of maintenance, and the shutdown hands the pools over
};
std::string_view text_of(Guard guard);

struct Transition {
  PoolState from;
  PoolEvent event;
  Guard guard;
  PoolState to;
  const char* sentence;  // the text for the log
};
std::span<const Transition> transitions();

// A probe found the pool owned by this node, and it goes on without a takeover.
inline bool resumes(const Transition& row) {
  return row.from == PoolState::probing && (row.to == PoolState::starting || row.to == PoolState::serving);
}
// The partner runs the pool under a newer ownership.
inline bool supersedes(const Transition& row) {
  return row.event == PoolEvent::superseded || row.guard == Guard::runs_above;
}

// An event that can occur in a state and is ignored.
struct Ignored {
  PoolState state;
  PoolEvent event;
  const char* why;
};
std::span<const Ignored> ignored_events();

}  // namespace hapair::agent
