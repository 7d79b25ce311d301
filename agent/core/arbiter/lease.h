// Leases of single ownerships, for a pair with a partner before 0.5.0. Newer pairs use agent/core/lease/node_lease.h.
//
// A lease lets a node take a pool from a partner that it cannot fence (permit `expired`). This is the argument for
// mailbox disks. quorum_lease.h has the differences for Corosync. tests/model/lease.pml checks the argument.
//
// Terms
//   bound       The owner's record says `leased`. It may run the pool only while it has a lease.
//   armed       The partner's record says `armed` for the owner's epoch. It may take the pool when the lease expires.
//   lease_over  lease + lease_grace + the watchdog's reset bound (ccm/wire/watchdog_layout.h). The owner publishes it.
//
// Invariant: when a node gets the permit `expired`, the owner has stopped the pool or has been reset.
//
// Protocol. A start does not wait for it. Each node makes its record durable before the other relies on it.
//   P1. The owner commits its ownership to the mailbox disks (ownership_ballot.h).
//   P2. It gives its watchdog a deadline (Client::fed_until), and then reads the disks (ownership_reader.h). If the
//       read finds no claim, the lease is valid for `lease` from the start of that read.
//   P3. It becomes bound, and then publishes that the pool is leased.
//   P4. The partner reads that, finds the owner's decision on the same disks, and becomes armed.
//   P5. An owner that cannot renew the lease asks the partner to cancel it. It stays bound until the partner publishes
//       a status that has seen the request and is not armed, or until the partner is proven down.
//   P6. A bound owner stops the pool when the lease ends. Its watchdog is not fed beyond `lease_grace` after that.
//       After its own stall, it may use some of the time for the stop to try P2 again.
//
// Proof
//   1. The claimant is armed, so the owner became bound (P3, P4).
//   2. The claimant has not agreed to cancel, because it disarms first (P5). It has not been down, because a node
//      disarms when it boots. So the owner is still bound.
//   3. The owner has not acquired the pool again without a lease: a release, a consent and an answer to poison each
//      require that the claimant is not armed.
//   4. Both nodes use the same disks: the claimant has compared their digests and has read the owner's decision there.
//   5. Every read that starts after the claim is committed shows it (ownership_reader.h). So the last renewal started
//      earlier, and the lease ends at most `lease` after the commit.
//   6. By P6, the pool is stopped or the owner is reset at most `lease_over` after the commit.
//   7. The claimant waits that long, plus 1/kDrift because each node uses its own clock.
//
// Not covered. SCSI-3 reservations protect against both cases.
//   - An owner that is suspended or paused together with its watchdog (see also ccm/container/node_init.h).
//   - A claimant that was fenced only from the disks. That counts as proven down in P5, although it runs on and stays
//     armed, so step 2 does not hold. The storage fence, not the lease, then keeps the disks to one writer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/wire/mailbox_disk.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::agent {

// A claimant waits 1/kDrift longer than the owner's published time. NTP slews a clock by at most 1/2000.
inline constexpr int kDrift = 100;
inline constexpr std::chrono::milliseconds kLongestLeaseOver = std::chrono::hours(1);
// The delay between making a claim durable and starting its ballot on the mailbox disks.
inline constexpr Duration kClaimRests = std::chrono::seconds(1);
// How long a shutdown waits for the partner to cancel a lease.
inline constexpr Duration kCancelTimeout = std::chrono::seconds(5);
// Checks that have failed twice within this time must then work for as long before a new lease. Each lost lease can
// stop a pool, because an overloaded partner may not agree to the cancellation in time.
inline constexpr Duration kSteadyTime = std::chrono::seconds(30);
// A hapaird that starts shortly before the watchdog's deadline gets this long to renew its lease.
inline constexpr Duration kFirstRenewal = std::chrono::seconds(1);

// How often an owner renews its lease on the mailbox disks. The rest of the lease time absorbs a stall.
constexpr Duration renewal_interval(Duration lease) {
  return std::min<Duration>(lease / 4, std::chrono::milliseconds(500));
}

// How long the watchdog is fed after a lease has ended. The rest of the stop runs while the watchdog counts down.
constexpr Duration lease_grace(Duration lease_stop, Duration watchdog_timeout) {
  return std::max(Duration{}, lease_stop - ccm::earliest_reset_of(watchdog_timeout));
}

constexpr Duration expiry_wait(std::chrono::milliseconds lease_over) { return lease_over + lease_over / kDrift; }

// A digest of this node's one or three mailbox disks, in configuration order. Each disk has 21 bits, which are zero
// until it has been read. The top bit is set if there are three.
std::uint64_t mailbox_digest(const std::vector<std::optional<ccm::DiskAreaId>>& areas);
// True if the digests show that a disk, or the number of disks, differs between the nodes.
bool other_mailbox(std::uint64_t one, std::uint64_t other);
// True if no disk differs and a majority is known to match.
bool same_mailbox(std::uint64_t one, std::uint64_t other);

}  // namespace hapair::agent
