// What the two hapairds exchange. Each publishes its whole view of the pools on its status page. This is state rather
// than messages, so nothing can be lost and only the newest version matters.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/core/model/copy_state.h"
#include "agent/core/model/fence_timing.h"
#include "agent/core/model/model.h"
#include "agent/core/model/storage_identity.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/ids.h"
#include "ccm/wire/status_page.h"

namespace hapair::agent {

// A pool's owner, relative to the node that publishes the page. Wire format.
enum class PoolOwner : std::uint8_t { nobody = 0, publisher = 1, reader = 2 };
// What the publisher asks of its partner. Wire format.
enum class PoolRequest : std::uint8_t {
  none = 0,
  hand_over = 1,      // stop the pool and release it
  answer = 2,         // confirm that you neither hold nor claim it, because I am about to start it
  hand_over_now = 3,  // like hand_over, but ignoring vetoes
};

// The states of a node that an operator sees. Wire format.
enum class NodeState : std::uint8_t {
  offline = 0,  // its record is unreadable; it does nothing until an operator decides
  joining = 1,  // it probes its resources and waits for its partner
  standby = 2,  // it serves nothing and has no pool of its own to wait for
  serving = 3,
  taking_over = 4,
  serving_both = 5,
  giving_back = 6,
  waiting_for_giveback = 7,
  isolated = 8,  // it cannot see its partner and cannot prove anything about it
  failed = 9,
  maintenance = 10,  // an operator has suspended automatic actions
};
std::string_view text_of(NodeState state);

// A node's part in the agreement on leases (agent/core/lease/lease_agreement.h).
struct PublishedLease {
  bool offered = false;  // it is bound, and the reader may rely on that
  bool bound = false;    // without `offered`: it asks the reader to cancel the lease
  bool armed = false;    // it relies on the reader's lease
  bool wants_acknowledgment = false;
  std::chrono::milliseconds fed{};  // LeaseTerms::fed
  bool operator==(const PublishedLease&) const = default;
};

struct PartnerPool {
  Epoch epoch;
  Epoch claim;
  PoolOwner owner = PoolOwner::nobody;
  PoolState state = PoolState::probing;
  PoolRequest request = PoolRequest::none;
  bool released = false;
  bool failed_there = false;  // the partner failed to start the pool or keep it running
  // If the partner holds the pool: it refuses the requested handover. If it does not hold the pool: it declines an
  // automatic giveback.
  bool vetoes = false;
  bool wants_fence = false;                // it cannot stop the pool, and asks to be fenced
  std::optional<NetworkFaults> network{};  // empty until it has looked
  Directive directive{};
  bool configured = false;  // the partner has this pool
  Settings unsynced = kAllSettings;
  bool unready = false;  // the partner lacks a disk or program that the pool needs
  bool in_use = false;   // in use on the partner, although hapair did not start it
  PublishedCopy copy{};
  FullDigests full_digests{};
  Epoch ballot_epoch{};
  std::optional<StorageSummary> storage{};  // empty before 0.6.0
};

PoolOwner owner_in(const ccm::PoolEntryLayout& entry);
// True if the partner requests the pool.
bool wants_pool(const PartnerPool& pool);
// True if the partner certainly runs no resource of the pool and is not about to start one.
bool holds_nothing(const PartnerPool& pool);
// True if the partner runs, or may run, resources of the pool.
bool may_run(const PartnerPool& pool);

struct PartnerView {
  std::uint64_t serial = 0;
  std::uint64_t run_id = 0;
  std::uint64_t config_hash = 0;
  std::uint64_t saw_serial = 0;
  std::uint64_t saw_run_id = 0;
  NodeState node_state = NodeState::joining;
  bool leaving = false;      // it is shutting down and takes no pool
  bool keeps_pools = false;  // it keeps its pools during the shutdown (shutdown.hand_over false)
  bool evacuating = false;   // it cannot stop a pool, and hands the others over before it is reset
  bool no_takeover = false;  // automatic takeover is off there
  bool fences_on_request = false;
  std::uint32_t maintenance_left_s =
      0;  // the remaining maintenance time at publication, rounded up to minutes; 0: unlimited
  std::chrono::milliseconds lease_over{};  // from a decided claim until its lease has expired; 0: it has no leases
  std::uint64_t mailbox = 0;               // mailbox_digest(); 0: it has no arbiter
  std::vector<PartnerPool> pools;          // in this node's order; a pool that the partner does not list is `probing`
  std::string unknown_pool{};              // a pool that may run there but is not configured here
  FenceTiming fence_timing{};
  StandbyDirectives standby{};  // `own` is the partner's
  std::uint16_t faults = 0;     // NodeFaults::node
  bool reloading = false;       // it is starting resources that its digests do not show yet
  FenceTargets fence_targets{};
  bool shows_life = false;  // it writes signs of life to the disks during a silence (DiskSigns)
  bool replicates = false;  // it has replicated pools, and can read PublishedCopy
  PublishedLease lease{};
  bool storage_saved = false;            // it is not writing its storage records
  bool tests_devices = false;            // its release has the drills for watchdogs and power devices
  bool reads_vouching = false;           // its release knows PublishedCopy::vouches
  std::optional<bool> power_off_sent{};  // it may still reach the reader; empty before 0.6.0

  [[nodiscard]] bool in_standby() const { return standby.own.has(Directive::kStandby); }
};

// True for the status of a release before kOldestPartner, which has no extension.
bool is_too_old(const ccm::AgentBlockLayout& block, const ccm::AgentExtensionLayout& extension);
// Parses the partner's block. Empty if it has published none yet, is too old, or a field is invalid.
std::optional<PartnerView> read_block(const ccm::AgentBlockLayout& block, const std::vector<PoolName>& pools,
                                      const ccm::AgentExtensionLayout& extension);

struct PublishedPool {
  PoolName name;
  Epoch epoch;
  Epoch claim;
  PoolOwner owner = PoolOwner::nobody;
  PoolState state = PoolState::probing;
  PoolRequest request = PoolRequest::none;
  bool released = false;
  bool failed_here = false;
  bool vetoes = false;
  bool wants_fence = false;
  std::optional<NetworkFaults> network{};
  Directive directive{};
  std::uint16_t digest = 0;
  std::uint16_t usage_digest = 0;
  Settings unsynced = 0;
  bool in_use = false;
  PublishedCopy copy{};  // must be empty for a partner that does not replicate, or it would reject the status
  FullDigests full_digests{};
  Epoch ballot_epoch{};
  StorageSummary storage{};
  bool operator==(const PublishedPool&) const = default;
};

struct PublishedView {
  NodeState node_state = NodeState::joining;
  bool leaving = false;
  bool keeps_pools = false;
  bool evacuating = false;
  bool no_takeover = false;
  bool fences_on_request = false;
  std::uint32_t maintenance_left_s = 0;
  std::chrono::milliseconds lease_over{};
  std::uint64_t mailbox = 0;
  std::vector<PublishedPool> pools;
  FenceTiming fence_timing{};
  StandbyDirectives standby{};
  NodeFaults faults{};
  bool reloading = false;
  FenceTargets fence_targets{};
  bool shows_life = false;
  bool replicates = false;
  PublishedLease lease{};
  bool storage_saved = false;
  bool power_off_sent = false;
  bool operator==(const PublishedView&) const = default;
};

// Node-wide fields are stored in the pool entries' node_word. Each value is an entry index. Wire format.
enum class NodeField : std::uint8_t {
  fence_wait_ms = 0,
  fence_acting_ms = 1,
  own_standby = 2,
  partner_standby = 3,
  faults = 4,        // NodeFaults: `node` in the lower 15 bits, then a zero, then `unready`
  relay_wanted = 5,  // set by the daemon; see agent/daemon/relay/relay.h
  // Words 6 and 7 are one 64-bit number. From its lowest bit: PartnerPool::in_use of each entry (16 bits), `reloading`
  // (1), two FenceTargets (23 each), and the daemon's kDecryptsRelay (1).
  mixed_low = 6,
  mixed_high = 7,
  // Up to word 15, 16 bits for each entry, the first in the lower half: `usage_digest` (13 bits), then `unsynced` (3).
  pool_halves = 8,
};
inline constexpr unsigned kUsageDigestBits = 13;
std::uint32_t node_word(const ccm::AgentBlockLayout& block, NodeField word);
void set_node_field(ccm::AgentBlockLayout& block, NodeField word, std::uint32_t value);

ccm::AgentBlockLayout write_block(const PublishedView& view, std::uint64_t serial, std::uint64_t run_id,
                                  std::uint64_t config_hash, std::uint64_t saw_serial, std::uint64_t saw_run_id);
ccm::AgentExtensionLayout write_extension(const PublishedView& view);

}  // namespace hapair::agent
