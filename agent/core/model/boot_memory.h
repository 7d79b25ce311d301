// What a node knows only until it reboots. hapaird keeps it in run_dir, so a restart of hapaird loses none of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/model/fence_timing.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// Disk format.
enum class ProofSource : std::uint8_t {
  fence = 0,        // a device has switched the partner off, or reads off
  operator_ = 1,    // hapair confirm-down
  reboot = 2,       // the partner was seen in a new boot, before its storage started
  shutdown = 3,     // it gave up every pool, announced a shutdown and fell silent
  lease = 4,        // its lease has expired
  access = 5,       // a device has cut it off from the storage
  reservation = 6,  // this node has preempted it on the reserved disks
};

// What a proof covers. Each scope includes the ones before it. Disk format.
enum class ProofScope : std::uint8_t {
  disks = 0,  // the partner cannot write to reserved disks
  pools = 1,  // it runs no pool
  node = 2,   // its kernel has ended, so its copies of replicated pools are no longer current either
};

// Proof that the partner is down. The argument is in agent/core/partner/stored_proof.h.
struct DownProof {
  ProofSource source = ProofSource::fence;
  ProofScope scope = ProofScope::disks;
  Instant at;
  std::string text{};  // for the permits that rest on it
  // An operator has confirmed it while the arbiter did not answer, so this node goes on without a lease.
  bool waives_lease = false;
  // That operator also knows that the partner has not written to its copies alone.
  bool vouches_for_copies = false;
  bool operator==(const DownProof&) const = default;
};

// The last contact with the partner's hapaird.
struct Contact {
  BootId partner_boot;
  // What both nodes derive their turns to fence from.
  FenceTiming own;
  FenceTiming partner;
  std::optional<Instant> ended_at{};  // the last heartbeat that both nodes acknowledged
  bool own_link_down = false;
  bool operator==(const Contact&) const = default;
};

// A pool that is stopped, and still this node's.
struct KeptPool {
  PoolName pool;
  Epoch epoch;
  bool operator==(const KeptPool&) const = default;
};

struct BootMemory {
  std::optional<Contact> contact;
  std::optional<DownProof> proof;
  std::vector<KeptPool> kept;
  bool power_off_incoming = false;  // see pending_power_off.h
  bool power_off_outgoing = false;
  bool operator==(const BootMemory&) const = default;
};

}  // namespace hapair::agent
