// Leases that are based on Corosync's quorum. node_lease.h has the rules that they share with mailbox leases.
// QuorumSource implements the differences.
//
// Assumptions about Corosync 3: votequorum(5), cpg_overview(3), corosync-qdevice(8)
//   A1. A ring's number is never reused, and a member that has entered another ring never returns to the old one.
//   A2. Of two rings without a common member, at most one has quorum without the quorum device. A check counts only
//       while quorum needs more than half of all configured votes (quorum_standing.h).
//   A3. After the device moves its vote to one ring, a node of the other counts that vote for at most `slack`.
//   A4. A node gets the vote back only after it has stopped counting it. With ffsplit, corosync-qdevice withdraws its
//   vote
//       when it loses its connection, and so before it connects again.
//
// Terms
//   check  A QuorumCheck (agent/proof/corosync/ring_check.h). It proves that this node was in a ring whose token every
//          member handled after `began`, and says whether that ring had quorum.
//   fed    From the start of a renewal to the watchdog's deadline. No lease is longer, not even an inherited one.
//   wait   A QuorumWait. It starts at time V, when the claim is durable and a check with quorum and without the owner
//          completes. It is broken by a new ring, a loss of quorum, a reconnection to Corosync (each changes
//          QuorumCheck::standing), or the owner's membership.
//
// Invariant: when the claimant B gets the permit `expired`, the owner A has stopped the pool or has been reset.
//
// Protocol
//   P1. A check with quorum renews A's lease until `began` + lease, but only if the lease is still valid when the check
//       completes. Corosync stores no claim, so a lapsed lease is never renewed: the pool needs a new permit.
//   P2. A restarted hapaird inherits the lease of a running pool, up to the watchdog's deadline. It inherits none for a
//       stopped pool.
//   P3. B becomes armed only after its own check shows A in its ring, and both have the same digest of the voting
//       configuration.
//   P4. B waits slack + max(lease_over, fed + slack) from V, and 1/kDrift more. It gets the permit if a check that
//       begins after that shows the wait unbroken.
//
// Proof. Let R be B's ring. Suppose that a check that began after V + slack renews A's lease. Take the first such
// check, in ring R'.
//   1. The previous renewal began by V + slack, so this check completed before V + slack + fed (P1, P2).
//   2. R' is not R, because A is not a member of R.
//   3. No node is in both rings. It would have handled R's token before V, that of R' later, and R's again in B's last
//      check, contrary to A1.
//   4. So one of the rings needs the device's vote (A2), and B has had quorum from V to its last check.
//   5. If the device gave its vote to R before V, A does not count an older vote after V + slack (A3).
//   6. If it gave its vote to R' later, that was before V + slack + fed. B stops counting it within `slack`, even if
//      it gets the vote back (A4). That is before its last check, so the wait is broken.
//   7. So there is no such check. The pool is stopped or A is reset by V + slack + lease_over.
//
// Not covered: the case in node_lease.h, and a Corosync that breaks the assumptions, for example after
// `corosync-quorumtool -v` or with a configuration that was changed on only one node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ccm/base/time.h"

namespace hapair::agent {

struct QuorumCheck {
  Instant began;
  bool quorate = false;         // has quorum with a safe vote setup (quorum_standing.h)
  bool partner_member = false;  // the partner is a member of this node's ring
  // Stays the same while this node has quorum in one ring without interruption. Never reused within a run of hapaird.
  // Meaningless without quorum.
  std::uint64_t standing = 0;
  Duration slack{};    // see A3; 0 without a quorum device
  std::string ring{};  // as Corosync's tools print it; only for messages
  // Counts the times that this node may have been without quorum in a complete ring, also between two checks.
  std::uint64_t gaps = 0;
};

// The wait for a claimed pool, during which this node has quorum without the partner.
struct QuorumWait {
  Instant since;  // when the first check completed
  std::uint64_t standing = 0;
  Duration slack{};
  std::string ring{};
  Instant newest;  // the start of the newest check that found the wait unbroken
};

// How long the wait lasts if the owner published these times.
Duration quorum_wait(Duration slack, std::chrono::milliseconds lease_over, std::chrono::milliseconds fed);

// A digest of the voting configuration. It is never 0, and never matches any part of a mailbox digest (lease.h).
std::uint64_t quorum_digest(const std::string& what_decides);
bool of_quorum(std::uint64_t digest);

}  // namespace hapair::agent
