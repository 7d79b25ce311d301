/*
 * When a node fences: the silence timeout, the tie-break, cancellation and power queries, in discrete time. Each node
 * serves one pool. takeover.pml covers the ownership records.
 *
 * A node notices a silence within one tick, and a heartbeat at once. A device acts within ACTING ticks of the start of
 * a round, even if the sender has lost power by then. A power query samples the power at any moment and answers at any
 * later one. Node 0 wins ties.
 *
 * Rules:
 *   partner_is_back    no power-off is sent to a partner that is heard
 *   too_impatient      none is sent unless the links or the partner have been down for SILENCE ticks
 *   both_off           no power-off reaches a node whose partner is off by a fence
 *   two_owners         no pool is served by both nodes
 *
 * Bounds: CUTS link outages, one power failure, and one boot. Left out: retries, fencing levels, configured delays,
 * and devices that lie.
 *
 * mutant no_silence [too_impatient]: a round starts as soon as the pool is claimed
 * mutant not_cancelled [partner_is_back]: a round goes on after the partner is back
 * mutant no_tie_break [both_off]: both nodes wait equally long
 * mutant no_margin [both_off]: the loser does not allow for the winner noticing the split later
 * mutant old_query_counts [two_owners]: the answer to a query for an earlier claim proves this one
 */

#define SILENCE 3
#define ACTING 2
#define CUTS 2

#if defined(MUTANT_no_silence)
#define TURN(n) 0
#elif defined(MUTANT_no_tie_break)
#define TURN(n) SILENCE
#elif defined(MUTANT_no_margin)
#define TURN(n) (SILENCE + n * (ACTING + 1))
#else
#define TURN(n) (SILENCE + n * (ACTING + 2))
#endif

#define RULE(name, holds) \
  if \
  :: !(holds) -> name = true; assert(!name) \
  :: else \
  fi

bool partner_is_back, too_impatient, both_off, two_owners;

mtype = { none, prepares, sent, asked, reads_off };

typedef Node {
  bool on = true;
  bool fenced;
  bool serves_own = true;
  bool serves_other;
  bool claims;
  byte silent; /* ticks since the claim */
  mtype round = none;
  byte acting; /* ticks since the round began */
  mtype query = none;
  bool query_is_old
};
Node node[2];
bool cut, crashed, booted;
byte cuts, down; /* ticks for which the links or a node have been down */

#define ME node[n]
#define OTHER node[1 - n]
#define CONNECTED (!cut && node[0].on && node[1].on)
/* A node that has not heard its partner since it booted claims nothing. */
#define MUST_CLAIM(n) (!CONNECTED && node[n].serves_own && !node[n].claims && !node[n].serves_other)
#define MUST_START(n) (node[n].claims && node[n].round == none && node[n].silent >= TURN(n))
#define LETS_TIME_PASS(n) (!(MUST_CLAIM(n) && down > 0) && !MUST_START(n) && node[n].acting < ACTING)

inline withdraw(w) {
  node[w].claims = false; node[w].silent = 0; node[w].query_is_old = true;
#ifndef MUTANT_not_cancelled
  if
  :: node[w].round == prepares -> node[w].round = none; node[w].acting = 0
  :: else
  fi
#endif
}

inline power_off(p) {
  withdraw(p);
  node[p].on = false; node[p].serves_own = false; node[p].serves_other = false; node[p].query = none
}

inline hear() {
  if
  :: CONNECTED -> down = 0; withdraw(0); withdraw(1)
  :: else
  fi
}

inline take() {
  if
  :: ME.claims -> ME.serves_other = true; withdraw(n); RULE(two_owners, !OTHER.serves_own)
  :: else
  fi
}

inline age(a) {
  if
  :: node[a].claims && node[a].silent < TURN(a) -> node[a].silent++
  :: else
  fi;
  if
  :: node[a].round != none -> node[a].acting++
  :: else
  fi
}

proctype agent(bit n) {
end:
  do
  :: d_step { MUST_CLAIM(n) -> ME.claims = true; printf("%d: claims\n", n) }
  :: d_step { MUST_START(n) -> ME.round = prepares; printf("%d: starts a round\n", n) }
  :: d_step { ME.on && ME.round == prepares -> printf("%d: sends the power-off\n", n);
       RULE(partner_is_back, !CONNECTED); RULE(too_impatient, down >= SILENCE); ME.round = sent }
  :: d_step { ME.round == sent -> printf("%d: the device switches the partner off\n", n);
       RULE(both_off, !(ME.fenced && OTHER.on));
       power_off(1 - n); OTHER.fenced = true; ME.round = none; ME.acting = 0; take() }
  :: d_step { ME.claims && ME.query == none -> ME.query = asked; ME.query_is_old = false }
  :: d_step { ME.query == asked -> ME.query = (OTHER.on -> none : reads_off) }
  :: d_step { ME.query == reads_off -> ME.query = none; printf("%d: the device reads off\n", n);
#ifdef MUTANT_old_query_counts
       ME.query_is_old = false;
#endif
       if
       :: !ME.query_is_old -> take()
       :: else
       fi }
  :: d_step { CONNECTED && !OTHER.serves_own && ME.round == none ->
       ME.serves_other = false; OTHER.serves_own = true; printf("%d: gives back\n", n) }
  :: d_step { ME.on && !crashed -> crashed = true; power_off(n); printf("%d: loses power\n", n) }
  :: d_step { !ME.on && !booted -> booted = true; ME.on = true; ME.fenced = false; hear(); printf("%d: boots\n", n) }
  od
}

init {
  atomic { run agent(0); run agent(1) };
end:
  do
  :: d_step { !cut && cuts < CUTS -> cut = true; cuts++; printf("the links fail\n") }
  :: d_step { cut -> cut = false; hear(); printf("the links return\n") }
  :: d_step { LETS_TIME_PASS(0) && LETS_TIME_PASS(1) ->
       age(0); age(1);
       if
       :: !CONNECTED && down < SILENCE -> down++
       :: else
       fi;
       printf("a tick passes\n") }
  od
}
