/*
 * A split in which both nodes offer signs of life on the disks (agent/core/view/disk_signs.h), in discrete time.
 * turns.pml covers the regular turns, including nodes that notice the split at different times.
 *
 * A node may hang, and may lose and regain the disks, at any time. A round may fail. Otherwise the power drops within
 * ACTING ticks, even if the sender has lost power by then. With `old`, node 0 is of an earlier release: it gives and reads
 * no signs.
 *
 * Rules:
 *   both_off   no power-off reaches a node whose partner is off
 *   harm       a node that has had the disks throughout does not fence a running partner that has had them too
 *
 * Left out: disks that are lost or regained while a power-off is on its way.
 *
 * mutant no_yield [both_off]: a node without the disks uses its regular turn at once
 * mutant blind_skips [both_off]: a node without the disks takes the extra turn
 * mutant old_partner_skipped [both_off]: the extra turn is taken beside a partner that offers no signs
 * mutant life_ignored [harm]: a node uses its regular turn although its partner shows life
 */

#define SILENCE 2
#define WINDOW 1
#define ACTING 2
#define MARGIN 1
#define HALF (WINDOW + ACTING + MARGIN)
#define YIELD (SILENCE + HALF)
#define LONG_AGO (SILENCE + WINDOW + 1)

bool both_off;
bool harm;
bool old;

typedef Node {
  bool on = true;
  bool hung;
  bool disks = true;
  bool disturbed; /* since it last saw life */
  bool ever_lost;
  bool sent;
  byte yielding;  /* ticks until it may fence again */
  byte quiet;     /* ticks since it last saw life, or since the split */
  bool saw_life;
  byte acting
};
Node node[2];
byte clock;       /* ticks since the winner's turn last began */
byte waited;      /* up to SILENCE */

#define ME node[n]
#define RUNS(n) (node[n].on && !node[n].hung)
#define USES_SIGNS(n) !(old && n == 0)

#ifdef MUTANT_old_partner_skipped
#define AGREED(n) USES_SIGNS(n)
#else
#define AGREED(n) !old
#endif

#ifdef MUTANT_blind_skips
#define UNDISTURBED(n) true
#define YIELDS(n) false
#elif defined(MUTANT_no_yield)
#define UNDISTURBED(n) !node[n].disturbed
#define YIELDS(n) false
#else
#define UNDISTURBED(n) !node[n].disturbed
#define YIELDS(n) (AGREED(n) && node[n].yielding > 0)
#endif

#ifdef MUTANT_life_ignored
#define SEES_LIFE(n) false
#else
#define SEES_LIFE(n) (node[n].saw_life && node[n].quiet < SILENCE)
#endif

#define REGULAR_TURN(n) (waited == SILENCE && clock >= n * HALF && clock <= n * HALF + WINDOW)
#define EXTRA_TURN(n) (AGREED(n) && UNDISTURBED(n) && node[n].quiet >= SILENCE && node[n].quiet < LONG_AGO)
#define MAY_START(n) (!SEES_LIFE(n) && !YIELDS(n) && (REGULAR_TURN(n) || EXTRA_TURN(n)))

inline age(a) {
  if
  :: USES_SIGNS(a) && USES_SIGNS(1 - a) && node[a].disks && RUNS(1 - a) && node[1 - a].disks ->
       node[a].quiet = 0; node[a].saw_life = true; node[a].disturbed = false; node[a].yielding = 0
  :: else -> node[a].quiet = node[a].quiet + (node[a].quiet < LONG_AGO)
  fi;
  node[a].yielding = node[a].yielding - (node[a].yielding > 0);
  node[a].acting = node[a].acting + node[a].sent
}

proctype agent(bit n) {
end:
  do
  :: d_step { RUNS(n) -> ME.hung = true; printf("%d: hangs\n", n) }
  :: d_step { RUNS(n) && !node[0].sent && !node[1].sent ->
       ME.disks = !ME.disks; ME.disturbed = true; ME.ever_lost = true; ME.yielding = YIELD;
       printf("%d: disks %d\n", n, ME.disks) }
  :: d_step { RUNS(n) && !ME.sent && MAY_START(n) -> ME.sent = true; printf("%d: sends the power-off\n", n);
       harm = !old && RUNS(1 - n) && !ME.ever_lost && !node[1 - n].ever_lost; assert(!harm) }
  :: d_step { ME.sent -> ME.sent = false; ME.acting = 0; printf("%d: the round fails\n", n) }
  :: d_step { ME.sent -> ME.sent = false; ME.acting = 0; printf("%d: the device switches the partner off\n", n);
       node[1 - n].on = false; both_off = !ME.on; assert(!both_off) }
  od
}

init {
  atomic {
    if
    :: old = true
    :: old = false
    fi;
    run agent(0); run agent(1)
  };
end:
  do
  :: d_step { node[0].acting < ACTING && node[1].acting < ACTING -> age(0); age(1);
       clock = (waited == SILENCE -> (clock + 1) % (2 * HALF) : 0); waited = waited + (waited < SILENCE) }
  od
}
