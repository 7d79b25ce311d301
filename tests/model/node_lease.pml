/*
 * One lease for each node, and the stored proof that its expiry gives. See agent/core/lease/node_lease.h,
 * agent/core/lease/node_slot.h and agent/core/partner/stored_proof.h. A ballot on the node slot is one step here.
 *
 * A node may start the pool if it possesses it, has a stored proof, or has read an offer. Either node may read the
 * other's status at any time, or never. Possession outlasts a stop, and the agreement on leases outlasts a boot.
 *
 * Rule:
 *   one_owner   the pool never runs on both nodes
 *
 * Bounds: CLAIMS revocations, any number of challenges, CRASHES losses of power, RELEASES releases and CANCELS withdrawn leases. A lease
 * lasts for LEASE ticks, which include the time to stop.
 *
 * mutant no_wait [one_owner]: a committed claim is a proof at once
 * mutant challenge_ignored [one_owner]: a node renews its lease without answering a challenge
 * mutant answer_overlooked [one_owner]: a node counts from its challenge although the partner has answered it
 * mutant challenge_hides_revocation [one_owner]: a node follows its own revocation with a challenge
 * mutant proof_outlives_revocation [one_owner]: a node keeps its proof although its own lease was revoked
 * mutant possession_outlives_revocation [one_owner]: a revoked node keeps a stopped pool
 * mutant proof_outlives_contact [one_owner]: a node keeps its proof although it has heard its partner
 * mutant proof_outlives_boot [one_owner]: a node keeps its proof through a boot, and ignores what was claimed meanwhile
 * mutant offer_from_before_revocation [one_owner]: a revoked node accepts an offer that it read earlier
 * mutant unbound_without_answer [one_owner]: a node cancels its lease alone
 */

#define CLAIMS 3
#define CRASHES 1
#define RELEASES 1
#define CANCELS 1
#define LEASE 2

mtype = { answer, challenge, revocation };

typedef Node {
  bool bound = true;
  bool armed = true;
  bool withdrawn;
  bool withdrawal_seen;
  bool held;
  bool runs;
  bool offers;
  bool proof;
  bool waits;          /* for the expiry, after a committed claim */
  bool unseen;         /* the partner has not read this node's status since its revocation */
  bool view_is_new;    /* the last status that it read had seen that */
  byte offer;          /* the epoch of the offer in that status; 0: none */
  byte epoch;
  byte left;           /* of the lease */
  byte wait;
  bool counts          /* `wait` runs since its own challenge */
};
Node node[2];
mtype newest = answer; /* the decision on the node slot */
bit author;
byte claims, crashes, releases, cancels;
byte highest = 1;      /* stands for the rules that make each new epoch the highest */

#define ME node[n]
#define PEER node[1 - n]
#define BLOCKED (author != n && newest != answer)
#define REVOKED (author != n && newest == revocation)
#define MAY_START (!ME.bound || ME.left > 0)

#ifdef MUTANT_no_wait
#define WAIT 0
#else
#define WAIT LEASE
#endif
#ifdef MUTANT_challenge_ignored
#define RENEWS (!REVOKED)
#else
#define RENEWS (!BLOCKED)
#endif
#ifdef MUTANT_answer_overlooked
#define UNBROKEN ME.counts
#else
#define UNBROKEN (ME.counts && author == n && newest != answer)
#endif
#ifdef MUTANT_challenge_hides_revocation
#define MAY_CHALLENGE (!BLOCKED)
#else
#define MAY_CHALLENGE (newest == answer)
#endif
#ifdef MUTANT_offer_from_before_revocation
#define CREDIBLE true
#else
#define CREDIBLE (!ME.bound || ME.view_is_new)
#endif
#ifdef MUTANT_unbound_without_answer
#define CANCELLED true
#else
#define CANCELLED (ME.withdrawal_seen && !PEER.armed && !(ME.held && PEER.epoch > ME.epoch))
#endif

inline take() {
  highest++;
  ME.epoch = highest;
  ME.held = true;
  ME.offers = false;
  ME.offer = 0
}

inline decide(kind) {
  newest = kind;
  author = n
}

inline obey() {
  if
  :: ME.bound ->
#ifndef MUTANT_proof_outlives_revocation
     ME.proof = false;
#endif
#ifndef MUTANT_possession_outlives_revocation
     ME.held = false;
#endif
     ME.runs = false;
     ME.left = 0;
     ME.unseen = true;
     ME.view_is_new = false
  :: else
  fi;
  ME.waits = false;
  ME.counts = false;
  ME.wait = 0;
  decide(answer)
}

inline hear() {
#ifndef MUTANT_proof_outlives_contact
  ME.proof = false;
#endif
  ME.waits = false;
  ME.counts = false;
  ME.wait = 0;
  ME.armed = PEER.bound && !PEER.withdrawn;
  ME.offer = (PEER.offers && !PEER.proof -> PEER.epoch : 0);
  ME.view_is_new = !ME.unseen;
  PEER.withdrawal_seen = PEER.withdrawn;
  PEER.unseen = false;
  if
  :: ME.withdrawn && CANCELLED -> ME.bound = false; ME.withdrawn = false; ME.withdrawal_seen = false
  :: else
  fi
}

inline crash() {
  crashes++;
#ifdef MUTANT_proof_outlives_boot
  if
  :: REVOKED -> decide(answer)
  :: else
  fi;
#else
  ME.proof = false;
#endif
  ME.held = false;
  ME.runs = false;
  ME.offers = false;
  ME.waits = false;
  ME.counts = false;
  ME.withdrawn = false;
  ME.withdrawal_seen = false;
  ME.unseen = true;
  ME.view_is_new = false;
  ME.offer = 0;
  ME.left = 0;
  ME.wait = 0
}

proctype Server(byte n) {
end:
  do
  :: d_step { RENEWS && ME.left < LEASE -> ME.left = LEASE }
  :: d_step { REVOKED -> obey() }
  :: d_step { BLOCKED && !REVOKED -> decide(answer) }
  :: d_step { ME.armed && MAY_CHALLENGE && !ME.waits && !ME.proof && claims < CLAIMS ->
              decide(challenge); ME.counts = true; ME.wait = WAIT }
  :: d_step { ME.armed && !BLOCKED && !ME.waits && !ME.proof && claims < CLAIMS ->
              claims++; ME.wait = (UNBROKEN -> ME.wait : WAIT); decide(revocation); ME.waits = true; ME.counts = false }
  :: d_step { ME.waits && ME.wait == 0 && ME.armed && MAY_START -> ME.waits = false; ME.proof = true }
  :: d_step { ME.proof && !ME.held && MAY_START -> take() }
  :: d_step { ME.offer > ME.epoch && !ME.held && MAY_START && CREDIBLE -> take() }
  :: d_step { ME.held && !ME.runs && MAY_START -> ME.runs = true }
  :: d_step { ME.runs -> ME.runs = false }
  :: d_step { ME.held && !ME.runs && releases < RELEASES -> releases++; ME.held = false; ME.offers = true }
  :: d_step { ME.bound && !ME.withdrawn && cancels < CANCELS -> cancels++; ME.withdrawn = true }
  :: d_step { !ME.bound && !REVOKED && ME.left > 0 -> ME.bound = true }
  :: d_step { hear() }
  :: d_step { crashes < CRASHES -> crash() }
  od
}

inline pass(i) {
  node[i].left = (node[i].left > 0 -> node[i].left - 1 : 0);
  node[i].wait = (node[i].wait > 0 -> node[i].wait - 1 : 0);
  node[i].runs = node[i].runs && (!node[i].bound || node[i].left > 0)
}

init {
  bool one_owner;  /* set when the rule is broken */
  atomic {
    node[0].held = true;
    node[0].epoch = 1;
    run Server(0);
    run Server(1)
  }
end:
  do
  :: d_step { pass(0); pass(1) }
  :: d_step { node[0].runs && node[1].runs -> one_owner = true; assert(!one_owner) }
  od
}
