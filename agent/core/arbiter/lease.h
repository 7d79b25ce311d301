// The times and digests that leases rest on. agent/core/lease/node_lease.h has the safety argument.
//
// `lease_over` is lease + lease_grace + the watchdog's reset bound (ccm/wire/watchdog_layout.h). Each node publishes
// its own, and the partner waits that long before it takes the pools (permit `expired`).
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
