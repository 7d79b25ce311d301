/*
 * The packet gate in place of a watchdog, for a replicated pool with a witness. See agent/core/lease/lease_basis.h.
 * node_lease.pml and witness.pml check the ballots, which are one step here.
 *
 * Node A owns the pool, and is never reset or stopped. Its hapaird may stall between any two steps, while its kernel
 * goes on answering clients. B challenges the lease, waits, ends the link, wins the pool's ballot and writes alone.
 *
 * Rules:
 *   stale   no client can get an answer from A's copy once B has written alone
 *   split   never do both write alone
 *
 * Bounds: TICKS steps of the clock, and a lease of LEASE.
 *
 * mutant deadline_from_the_answer [stale]: the gate's time counts from the end of the read, not from its start
 * mutant renewal_despite_challenge [stale]: a read that shows a challenge moves the gate
 * mutant power_reading_opens_gate [stale]: a reading that B is off moves the gate
 * mutant short_wait [stale]: B waits less than the lease
 * mutant agreement_before_gate [stale]: after a resynchronization, A confirms B's copy before the gate has a time
 * mutant promotion_without_ballot [split]: B writes alone without the pool's ballot
 */

#define TICKS 6
#define LEASE 2
#define OPEN 255

mtype = { none, challenged, revoked, for_a, for_b };

byte now;
byte gate = LEASE;   /* A's kernel drops the pool's packets from this time */
byte lease_end = LEASE;
mtype slot = none;   /* the node slot */
mtype ballot = none; /* the pool's slot, since the copies were last equal */
bool linked = true;
bool a_alone;
bool b_alone;
bool b_off;
bool stale;
bool split;
bool b_confirmed = true; /* A's status has said that B's copy is current */

inline move_gate(time) {
  lease_end = time;
  if
  :: gate != OPEN -> gate = time
  :: else
  fi
}

active proctype clock() {
end:
  do
  :: atomic { now < TICKS -> now++ }
  :: atomic { linked -> linked = false }
  od
}

active proctype a() {
  byte began;
  mtype seen;
  bool resynced;
end:
  do
  :: began = now;
     seen = slot;
     atomic {
       if
#ifdef MUTANT_renewal_despite_challenge
       :: seen == challenged -> move_gate(began + LEASE)
#endif
#ifdef MUTANT_deadline_from_the_answer
       :: seen == none -> move_gate(now + LEASE)
#else
       :: seen == none -> move_gate(began + LEASE)
#endif
       :: else
       fi;
       began = 0;
       seen = none
     }
  :: atomic { slot == challenged -> slot = none }
#ifdef MUTANT_power_reading_opens_gate
  :: atomic { b_off -> move_gate(now + LEASE) }
#endif
  :: atomic { !linked && ballot == none && !resynced -> ballot = for_a; a_alone = true; b_confirmed = false };
     gate = OPEN
  :: atomic { a_alone && !b_alone -> linked = true; a_alone = false; ballot = none; resynced = true };
#ifdef MUTANT_agreement_before_gate
     b_confirmed = true;
     gate = lease_end
#else
     gate = lease_end;
     b_confirmed = true
#endif
  od
}

active proctype b() {
  byte since;
end_challenge:
  do
  :: atomic { slot == none -> slot = challenged; since = now }
  :: atomic { slot == challenged -> slot = revoked; break }
  od;
end_wait:
#ifdef MUTANT_short_wait
  now >= since + LEASE - 1;
#else
  now >= since + LEASE;
#endif
  linked = false;
end_ballot:
#ifdef MUTANT_promotion_without_ballot
  b_alone = true;
#else
  atomic { b_confirmed && !linked && ballot == none -> ballot = for_b; b_alone = true };
#endif
  b_off = true
}

active proctype judge() {
end:
  atomic {
    if
#ifndef MUTANT_promotion_without_ballot
    :: b_alone && now < gate -> stale = true; assert(!stale)
#endif
    :: b_alone && a_alone -> split = true; assert(!split)
    fi
  }
}
