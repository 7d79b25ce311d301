/*
 * The copies of one replicated pool. Ownership is taken from takeover.pml: a node becomes the owner only when the other
 * has released the pool or is off.
 *
 * The kernel holds the owner's writes when the link fails. hapaird learns of connections and holds late, but in order.
 * It ends a hold when the partner has outdated its copy, or has been down since the last connection.
 *
 * Rule:
 *   stale   no node writes to a copy that lacks an acknowledged write
 *
 * Bounds: CUTS failures of the link and CRASHES losses of power. Left out: failed disks, restarts of hapaird, and
 * operators. A resynchronization ends on both nodes at once; the simulator covers the moment in between.
 *
 * mutant proof_outlives_connection [stale]: a proof that the partner is down still counts after a new connection
 * mutant current_after_boot [stale]: a copy that was current before a crash is current after it
 * mutant no_prepare [stale]: the partner's answer to an earlier request counts
 * mutant silence_is_proof [stale]: a hold ends without an answer or a proof
 * mutant outdated_copy_starts [stale]: a node starts the pool on any consistent copy
 */

#define CUTS 2
#define CRASHES 2
#define NOBODY 2

mtype = { outdated, consistent, up_to_date, none, prepare, outdate };

typedef Node {
  bool on = true;
  mtype disk = up_to_date;
  bool sole;          /* on disk: the partner's copy is outdated */
  bool behind;        /* it lacks an acknowledged write */
  bool held;          /* the kernel waits for an answer */
  bool connection;    /* hapaird has yet to learn of these two */
  bool call;
  bool proof;
  mtype request = none;
  mtype seen = none;  /* the partner's request, as last read */
  bool acknowledged;  /* the partner has read the current request */
  bool answer         /* this copy was outdated for the request in `seen` */
};
Node node[2];
byte owner = 0;
bool linked = true;
byte cuts, crashes;
bool stale;

#define ME node[n]
#define PEER node[1 - n]

#ifdef MUTANT_outdated_copy_starts
#define ELIGIBLE true
#else
#define ELIGIBLE (ME.disk == up_to_date)
#endif
#ifdef MUTANT_silence_is_proof
#define PROVEN true
#else
#define PROVEN ME.proof
#endif
#ifdef MUTANT_no_prepare
#define FIRST_REQUEST outdate
#else
#define FIRST_REQUEST prepare
#endif

inline hold(k) {
  if
  :: k != NOBODY && !node[k].sole -> node[k].held = true; node[k].call = true
  :: else
  fi
}

proctype agent(bit n) {
end:
  do
  :: d_step { ME.on && owner == n && (linked || (ME.sole && !ME.held)) -> printf("%d: writes\n", n);
       stale = ME.behind; assert(!stale); PEER.behind = PEER.behind || !linked }
  :: d_step { ME.on && owner == n && !ME.held -> printf("%d: releases\n", n); owner = NOBODY; ME.request = none }
  :: d_step { ME.on && owner == NOBODY && ELIGIBLE -> printf("%d: starts\n", n); owner = n;
       if :: !linked -> hold(owner) :: else fi }

  :: d_step { ME.on && ME.connection -> printf("%d: learns of a connection\n", n); ME.connection = false; ME.request = none;
#ifndef MUTANT_proof_outlives_connection
       ME.proof = false
#endif
     }
  :: d_step { ME.on && !ME.connection && ME.call -> printf("%d: learns of a hold\n", n);
       ME.call = false; ME.request = FIRST_REQUEST; ME.acknowledged = false }
  :: d_step { ME.on && !PEER.on && !ME.proof -> printf("%d: proves the partner down\n", n); ME.proof = true }
  :: d_step { ME.request == prepare && ME.acknowledged -> printf("%d: asks\n", n); ME.request = outdate }
  /* The kernel ignores the answer to a hold from before the last connection. */
  :: d_step { ME.request != none && (PROVEN || (ME.request == outdate && PEER.answer)) -> printf("%d: answers\n", n);
       ME.request = none;
       if :: ME.held && !ME.call -> ME.held = false; ME.sole = true :: else fi }

  :: d_step { ME.on && PEER.on -> printf("%d: reads the partner's status\n", n);
       ME.seen = PEER.request; PEER.acknowledged = true; ME.answer = ME.answer && ME.seen == outdate }
  :: d_step { ME.on && owner != n && ME.seen == outdate && !ME.answer && !linked -> printf("%d: outdates\n", n);
       ME.disk = outdated; ME.sole = false; ME.answer = true }

  :: d_step { ME.on && crashes < CRASHES -> printf("%d: loses power\n", n); crashes++;
       ME.on = false; ME.held = false; ME.call = false; ME.connection = false; ME.proof = false; ME.answer = false;
       ME.request = none; ME.seen = none;
#ifndef MUTANT_current_after_boot
       if :: ME.disk == up_to_date && !ME.sole -> ME.disk = consistent :: else fi;
#endif
       if :: owner == n -> owner = NOBODY :: else fi;
       if :: linked -> linked = false; hold(owner) :: else fi }
  :: d_step { !ME.on -> printf("%d: boots\n", n); ME.on = true }
  od
}

inline connect(k) {
  node[k].disk = up_to_date; node[k].sole = false; node[k].behind = false;
  node[k].held = false; node[k].call = false; node[k].connection = true
}

init {
  atomic { run agent(0); run agent(1) };
end:
  do
  :: d_step { linked && cuts < CUTS -> printf("the link fails\n"); cuts++; linked = false; hold(owner) }
  :: d_step { !linked && node[0].on && node[1].on -> printf("the copies connect\n"); linked = true; connect(0); connect(1) }
  od
}
