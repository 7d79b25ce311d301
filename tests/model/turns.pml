/*
 * The turns of a split that lasts, in discrete time. fence.pml covers the first turn, cancellation and power queries.
 *
 * Each node counts from the moment at which it noticed the split, and the two moments are at most one tick apart. A
 * hold, such as maintenance, begins and ends at any time. A round may fail. Otherwise the power drops within ACTING
 * ticks, even if the sender has lost power by then.
 *
 * Rule:
 *   both_off   no power-off reaches a node whose partner is off
 *
 * There is no bound on the number of turns, rounds or holds. Left out: links that return, and configured delays.
 *
 * mutant free_after_first_turn [both_off]: a node that has had a turn may start a round at any time
 * mutant whole_turn [both_off]: a round may start until the end of the turn
 * mutant hold_stops_the_clock [both_off]: the time in a hold does not count
 */

#define WINDOW 2
#define ACTING 3
#define MARGIN 2
#define HALF (WINDOW + ACTING + MARGIN)

#if defined(MUTANT_free_after_first_turn)
#define MAY_START(n) node[n].had_a_turn
#elif defined(MUTANT_whole_turn)
#define MAY_START(n) (node[n].clock >= n * HALF && node[n].clock <= n * HALF + WINDOW + ACTING)
#else
#define MAY_START(n) (node[n].clock >= n * HALF && node[n].clock <= n * HALF + WINDOW)
#endif

#ifdef MUTANT_hold_stops_the_clock
#define COUNTS(n) (node[n].noticed && !node[n].held)
#else
#define COUNTS(n) node[n].noticed
#endif

bool both_off;

typedef Node {
  bool on = true;
  bool noticed;
  bool held;
  bool had_a_turn;
  bool sent;
  byte clock; /* ticks since the winner's turn last began, by this node's count */
  byte acting /* ticks since the round began */
};
Node node[2];
bool ticked;

#define ME node[n]
#define LETS_TIME_PASS(n) ((node[n].noticed || !ticked) && node[n].acting < ACTING)

inline age(a) {
  node[a].had_a_turn = node[a].had_a_turn || (node[a].noticed && node[a].clock >= a * HALF);
  node[a].clock = (node[a].clock + COUNTS(a)) % (2 * HALF);
  node[a].acting = node[a].acting + node[a].sent
}

proctype agent(bit n) {
end:
  do
  :: d_step { !ME.noticed -> ME.noticed = true; printf("%d: notices the split\n", n) }
  :: d_step { ME.on -> ME.held = !ME.held; printf("%d: hold %d\n", n, ME.held) }
  :: d_step { ME.on && ME.noticed && !ME.held && !ME.sent && MAY_START(n) ->
       ME.sent = true; printf("%d: sends the power-off\n", n) }
  :: d_step { ME.sent -> ME.sent = false; ME.acting = 0; printf("%d: the round fails\n", n) }
  :: d_step { ME.sent -> ME.sent = false; ME.acting = 0; printf("%d: the device switches the partner off\n", n);
       node[1 - n].on = false; both_off = !ME.on; assert(!both_off) }
  od
}

init {
  atomic { run agent(0); run agent(1) };
end:
  do
  :: d_step { LETS_TIME_PASS(0) && LETS_TIME_PASS(1) -> age(0); age(1); ticked = true }
  od
}
