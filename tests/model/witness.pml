/*
 * A witness disk lets the owner of a replicated pool write alone, without any word from its partner. copies.pml has
 * the other two ways to end a hold, and ownership_ballot.h the ballots, which are one step here.
 *
 * Both nodes are bound by their leases. An owner whose writes are held writes alone once it has decided a ballot. It
 * begins one only on a read that is *clean*: the read shows no ballot of its partner after the last harmless one. The
 * ballot fails if another was decided since that read. A ballot is harmless once the copies have connected after it.
 * See agent/core/partner/copy_leases.h.
 *
 * Rule:
 *   stale   no node writes to a copy that lacks an acknowledged write
 *
 * Bounds: CUTS failures of the link, CRASHES losses of power, and BALLOTS ballots. A node
 * becomes the owner only when the other has stopped, as in takeover.pml and node_lease.pml.
 *
 * mutant ballot_without_clean_read [stale]: a node begins a ballot although the witness shows its partner's
 * mutant ballot_on_old_read [stale]: a ballot succeeds although the partner has decided one since the read
 * mutant harmless_without_link [stale]: the partner's ballot is harmless although the copies are not connected
 * mutant ballot_outlives_connection [stale]: a ballot still counts after a new connection
 */

#define CUTS 2
#define CRASHES 1
#define BALLOTS 3
#define NOBODY 2

typedef Node {
  bool on = true;
  bool current = true;  /* false after a boot, until it has been connected */
  bool sole;
  bool behind;          /* it lacks an acknowledged write */
  bool held;
  bool connection;      /* hapaird has yet to learn of these two */
  bool call;
  bool asked;           /* hapaird knows of a hold */
  bool decided;         /* a ballot for this hold */
  bool clean;           /* by its last read, however old that is */
  byte read;            /* the newest ballot at that read */
  byte last;            /* its last ballot */
  byte harmless
};
Node node[2];
byte owner = 0;
bool linked = true;
byte cuts, crashes, ballots;
bool stale;

#define ME node[n]
#define PEER node[1 - n]

#ifdef MUTANT_ballot_without_clean_read
#define MAY_BEGIN true
#else
#define MAY_BEGIN ME.clean
#endif
#ifdef MUTANT_ballot_on_old_read
#define NEWEST true
#else
#define NEWEST (ME.read == ballots)
#endif
#ifdef MUTANT_harmless_without_link
#define CONNECTED true
#else
#define CONNECTED linked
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
  :: d_step { ME.on && owner == NOBODY && ME.current && (ME.sole || ME.clean) -> printf("%d: starts\n", n);
       owner = n; if :: !linked -> hold(owner) :: else fi }

  :: d_step { ME.connection -> printf("%d: learns of a connection\n", n);
       ME.connection = false; ME.asked = false;
#ifndef MUTANT_ballot_outlives_connection
       ME.decided = false
#endif
     }
  :: d_step { !ME.connection && ME.call -> printf("%d: learns of a hold\n", n);
       ME.call = false; ME.asked = true }
  :: d_step { ME.asked && MAY_BEGIN && NEWEST && !ME.decided && ballots < BALLOTS -> printf("%d: decides a ballot\n", n);
       ballots++; ME.last = ballots; ME.decided = true }
  /* The kernel ignores the answer to a hold from before the last connection. */
  :: d_step { ME.asked && ME.decided -> printf("%d: answers\n", n); ME.asked = false;
       if :: ME.held && !ME.call -> ME.held = false; ME.sole = true :: else fi }

  :: d_step { ME.on && PEER.on && CONNECTED -> printf("%d: reads the partner's status\n", n); ME.harmless = PEER.last }
  :: d_step { ME.on -> printf("%d: reads the witness\n", n); ME.clean = (PEER.last <= ME.harmless); ME.read = ballots }

  :: d_step { ME.on && crashes < CRASHES -> printf("%d: loses power\n", n); crashes++;
       ME.on = false; ME.held = false; ME.call = false; ME.connection = false; ME.asked = false;
       ME.decided = false; ME.clean = false; ME.current = ME.sole;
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
