/*
 * A witness disk lets the owner of a replicated pool write alone, without any word from its partner. copies.pml has
 * the other two ways to end a hold, and ownership_ballot.h the ballots, which are one step here.
 *
 * An owner whose writes are held decides a new ballot, and waits for one lease. It does so only under its partner's
 * promise. A node that is *bound* starts the pool only within a lease of a read that showed no ballot of its partner
 * after the last harmless one. A node is bound until its partner, while connected, has acknowledged that it makes no
 * promise. A ballot is harmless if it was read while the node was not bound. See agent/core/partner/copy_leases.h.
 *
 * Rule:
 *   stale   no node writes to a copy that lacks an acknowledged write
 *
 * Bounds: CUTS failures of the link, CRASHES losses of power, BALLOTS ballots, and TURNS withdrawn promises. A node
 * becomes the owner only when the other has stopped, as in takeover.pml and lease.pml.
 *
 * mutant no_wait [stale]: the owner writes alone as soon as its ballot is decided
 * mutant unbound_without_link [stale]: a node is no longer bound although its partner is not connected
 * mutant harmless_while_bound [stale]: a ballot is harmless as soon as the promise is withdrawn
 * mutant ballot_outlives_connection [stale]: a ballot still counts after a new connection
 * mutant promise_outlives_release [stale]: the owner counts on a promise from which it has released its partner
 */

#define CUTS 2
#define CRASHES 1
#define BALLOTS 2
#define TURNS 1
#define NOBODY 2

typedef Node {
  bool on = true;
  bool current = true;  /* false after a boot, until it has been connected */
  bool sole;
  bool behind;          /* it lacks an acknowledged write */
  bool held;
  bool connection;      /* hapaird has yet to learn of these two */
  bool call;
  bool shows_link = true;
  bool asked;           /* hapaird knows of a hold */
  bool promise;
  bool promised;        /* by the partner */
  bool released;        /* the partner has acknowledged that there is no promise */
  bool bound = true;
  bool decided;         /* a ballot for this hold */
  bool fresh;           /* within a lease of a good read */
  bool older_read;      /* that read preceded the partner's last ballot */
  byte last;            /* its last ballot */
  byte harmless
};
Node node[2];
byte owner = 0;
bool linked = true;
byte cuts, crashes, ballots, turns;
bool stale;

#define ME node[n]
#define PEER node[1 - n]

#ifdef MUTANT_no_wait
#define WAITED true
#else
#define WAITED (!PEER.older_read)
#endif
#ifdef MUTANT_unbound_without_link
#define RELEASES true
#else
#define RELEASES ME.shows_link
#endif
#ifdef MUTANT_harmless_while_bound
#define ABSORBS (!ME.promise)
#else
#define ABSORBS (!ME.bound)
#endif
#ifdef MUTANT_promise_outlives_release
#define KEEPS true
#else
#define KEEPS (!ME.shows_link)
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
  :: d_step { owner == n && (linked || (ME.sole && !ME.held)) -> printf("%d: writes\n", n);
       stale = ME.behind; assert(!stale); PEER.behind = PEER.behind || !linked }
  :: d_step { owner == n && !ME.held -> printf("%d: stops\n", n); owner = NOBODY; ME.asked = false; ME.decided = false }
  :: d_step { ME.on && owner == NOBODY && ME.current && (ME.sole || !ME.bound || ME.fresh) -> printf("%d: starts\n", n);
       owner = n; if :: !linked -> hold(owner) :: else fi }

  :: d_step { ME.connection -> printf("%d: learns of a connection\n", n);
       ME.connection = false; ME.asked = false; ME.shows_link = true;
#ifndef MUTANT_ballot_outlives_connection
       ME.decided = false
#endif
     }
  :: d_step { !ME.connection && ME.call -> printf("%d: learns of a hold\n", n);
       ME.call = false; ME.asked = true; ME.shows_link = false }
  :: d_step { ME.asked && ME.promised && !ME.decided && ballots < BALLOTS -> printf("%d: decides a ballot\n", n);
       ballots++; ME.last = ballots; ME.decided = true; PEER.older_read = PEER.fresh }
  /* The kernel ignores the answer to a hold from before the last connection. */
  :: d_step { ME.asked && ((ME.decided && WAITED) || !PEER.current) -> printf("%d: answers\n", n); ME.asked = false;
       if :: ME.held && !ME.call -> ME.held = false; ME.sole = true :: else fi }

  :: d_step { ME.on && !ME.promise -> printf("%d: promises\n", n); ME.promise = true; ME.bound = true; ME.released = false }
  :: d_step { ME.promise && turns < TURNS -> printf("%d: withdraws its promise\n", n); turns++; ME.promise = false }
  :: d_step { ME.on && PEER.on -> printf("%d: reads the partner's status\n", n);
       ME.promised = PEER.promise || (ME.promised && KEEPS);
       PEER.released = PEER.released || (!PEER.promise && RELEASES) }
  :: d_step { ME.released -> printf("%d: learns that it is released\n", n); ME.released = false; ME.bound = false }
  :: d_step { ME.on -> printf("%d: reads the witness\n", n);
       if :: ABSORBS -> ME.harmless = PEER.last :: else fi;
       ME.fresh = (PEER.last <= ME.harmless); ME.older_read = false }
  :: d_step { ME.fresh -> printf("%d: its lease ends\n", n); ME.fresh = false; ME.older_read = false }

  :: d_step { ME.on && crashes < CRASHES -> printf("%d: loses power\n", n); crashes++;
       ME.on = false; ME.held = false; ME.call = false; ME.connection = false; ME.shows_link = false; ME.asked = false;
       ME.promise = false; ME.promised = false; ME.released = false; ME.bound = true; ME.decided = false; ME.fresh = false;
       ME.older_read = false; ME.harmless = 0; ME.current = ME.sole;
       if :: owner == n -> owner = NOBODY :: else fi;
       if :: linked -> linked = false; hold(owner) :: else fi }
  :: d_step { !ME.on -> printf("%d: boots\n", n); ME.on = true }
  od
}

inline connect(k) {
  node[k].current = true; node[k].sole = false; node[k].behind = false;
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
