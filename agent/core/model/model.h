// The basic types of the decision logic. Nothing in agent/core uses a descriptor, thread, clock or Protobuf.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/core/model/directive.h"
#include "agent/core/model/inhibition.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// A pool and a resource by their indexes in the configuration.
using PoolIndex = std::size_t;
struct ResourceId {
  PoolIndex pool = 0;
  std::size_t resource = 0;
  auto operator<=>(const ResourceId&) const = default;
};

enum class ResourceAction : std::uint8_t { start, stop, monitor };
std::string_view text_of(ResourceAction action);

// The result of a resource action. The daemon maps OCF exit codes and systemd's answers to these.
enum class ActionOutcome : std::uint8_t {
  succeeded,    // started, stopped, or running
  not_running,  // monitor only: cleanly stopped (OCF_NOT_RUNNING)
  failed,       // `reason` is the agent's own message
  timed_out,    // killed at its timeout; the resource's state is unknown
};
std::string_view text_of(ActionOutcome outcome);
struct ActionResult {
  ActionOutcome outcome = ActionOutcome::failed;
  int code = 0;        // the agent's exit code, where there is one
  std::string reason;  // for the operator; empty on success
  Duration took{};
  bool unusable = false;  // it failed because the resource is not installed or is misconfigured on this node
  std::string output{};   // after a failure: the end of the program's error output
};

// Faults that keep clients from a pool on one node. Fewer is better; links_down is compared first.
struct NetworkFaults {
  std::uint8_t links_down = 0;
  std::uint8_t targets_lost = 0;
  auto operator<=>(const NetworkFaults&) const = default;
};

// What hapaird finds wrong with its node outside the engine. The partner reads it for its health report. Wire format.
struct NodeFaults {
  static constexpr std::uint16_t kCannotFence = 1;  // no level of fence devices works
  static constexpr std::uint16_t kFenceDevice = 2;  // a device needs attention
  static constexpr std::uint16_t kStateDiskFull = 4;
  static constexpr std::uint16_t kFenceLimit = 8;
  static constexpr std::uint16_t kFileInvalid = 16;  // the configuration file or the key file
  static constexpr std::uint16_t kFileNotLoaded = 32;
  static constexpr std::uint16_t kKeyRotation = 64;
  static constexpr std::uint16_t kWatchdog = 128;
  static constexpr std::uint16_t kStrayResource = 256;
  static constexpr std::uint16_t kConflict = 512;  // two pools, or a pool and a mailbox disk, overlap
  static constexpr std::uint16_t kVolatileCache = 1024;
  static constexpr std::uint16_t kUnchecked = 2048;     // the first readiness checks have not finished
  static constexpr std::uint16_t kOtherWarning = 4096;  // see NodeReport in proto/control.proto
  static constexpr std::uint16_t kOtherCritical = 8192;
  static constexpr std::uint16_t kExportsPool = 16384;        // its own NFS server keeps a served pool from unmounting
  static constexpr std::uint16_t kUnconfirmedDevice = 32768;  // a power device awaits its test

  std::uint16_t node = 0;
  std::uint16_t unready = 0;  // a bit for each pool that cannot start here, in the publisher's order
  bool operator==(const NodeFaults&) const = default;
};

// A pool's digests at their full size. The status block has 16 and 13 bits of them too, which 0.5.0 also compares.
struct FullDigests {
  std::uint64_t settings = 0;
  std::uint64_t usage = 0;
  bool operator==(const FullDigests&) const = default;
};

// A fence device's answer. Only `confirmed` is proof.
enum class FenceResult : std::uint8_t { confirmed, failed, unknown };
std::string_view text_of(FenceResult result);
// Limits when a device with the action "cycle" or "reboot" switches the partner on after a fence.
enum class PowerOn : std::uint8_t { as_configured, if_switched_off, never };

struct FenceReport {
  FenceResult result = FenceResult::unknown;
  std::string device;  // which one answered last
  std::string reason;  // empty if confirmed
  Duration took{};
  bool by_operator = false;     // `device` then names the operator
  bool by_partner = false;      // the partner runs, and confirms that it has stopped every pool (poison)
  bool by_disks = false;        // only its disks were taken, so it may still run
  bool by_query = false;        // the power was off already; nothing was switched
  bool by_reservation = false;  // with by_disks: only its reserved disks were taken
  bool power_touched = false;   // a power device may have been told to switch, whichever level has answered last
};

// The highest valid epoch. It leaves room for additions without overflow.
inline constexpr std::uint64_t kHighestKeptEpoch = std::uint64_t{1} << 62;
// A claim is at most this far above the highest epoch that its node knows.
inline constexpr std::uint64_t kClaimReach = 3;

// How often this node was fenced or reset because it could not stop a pool (agent/core/fencing/reset_limit.h).
struct ResetRecord {
  static constexpr std::uint8_t kLimit = 3;

  std::uint8_t count = 0;
  bool served = false;     // either node has served the pool since the last reset
  bool requested = false;  // a reset was requested in this boot, and is not counted yet

  [[nodiscard]] bool allows_another() const { return count == 0 || (served && count < kLimit); }
  bool operator==(const ResetRecord&) const = default;
};

// The state of a pool that must survive a crash. It is written atomically, before any action that relies on it.
struct PoolDurable {
  PoolName pool;
  Epoch epoch;            // the highest epoch known
  NodeName owner;         // who holds `epoch`; empty: nobody yet
  bool released = false;  // `owner` stopped the pool and offers it to its partner
  Epoch claim;            // this node's pending claim; 0: none
  // Only releases before 0.5.0 write this: the partner's boot, if it is the owner. See Contact.
  BootId partner_boot;
  bool held = false;  // acquired in the boot that `boot_id` names, so its resources may run here
  // Written in an earlier boot and not yet confirmed. The partner may have taken or released the pool meanwhile.
  bool earlier_boot = false;
  // Only releases up to 0.5.0 set this: the pool runs under a lease of its own, which the partner may wait out.
  bool leased = false;
  Directive directive{};
  Settings unsynced = 0;  // changed here, and not yet seen in the partner's directive
  ResetRecord resets{};
  // Under Pacemaker: the pool's usage_digest if it matched the partner's at the last comparison, otherwise
  // kUsageDiffers. 0: never compared.
  std::uint16_t agreed_usage = 0;
  // For a replicated pool with a witness: both nodes knew that this copy had every write, and every ballot up to this
  // epoch was from before that.
  std::optional<Epoch> in_sync_at{};
  bool operator==(const PoolDurable&) const = default;
};
inline constexpr std::uint16_t kUsageDiffers = 0xffff;
inline constexpr std::size_t kFencesKept = 16;
// A node's promise to run pools only under its lease (agent/core/lease/node_lease.h).
struct LeaseTerms {
  std::chrono::milliseconds over{};  // from the start of a renewal until the pools have stopped, or the node is reset
  std::chrono::milliseconds fed{};   // the part of that in which the watchdog is fed
  std::uint64_t arbiter = 0;         // mailbox_digest() or quorum_digest()
  // A wait for `other` is long enough for these times.
  [[nodiscard]] bool within(const LeaseTerms& other) const { return over <= other.over && fed <= other.fed; }
  // The packet gate keeps this promise (lease_basis.h). A watchdog would add its time to reset.
  [[nodiscard]] bool gated() const { return over == fed; }
  bool operator==(const LeaseTerms&) const = default;
};
// What a node that boots alone must know about its partner.
struct PairRecord {
  bool signs_tested = false;          // both nodes' signs of life on the reserved disks have worked
  std::optional<LeaseTerms> bound{};  // this node's promise
  std::optional<LeaseTerms> armed{};  // the partner's promise
  bool operator==(const PairRecord&) const = default;
};
struct DurableState {
  BootId boot_id;  // the boot that wrote this; after a reboot nothing is held
  std::vector<PoolDurable> pools;
  Inhibitions inhibitions{};
  std::vector<FenceStamp> fences{};  // oldest first, at most kFencesKept
  StandbyDirectives standby{};
  PairRecord pair{};
  bool operator==(const DurableState&) const = default;
};

enum class Severity : std::uint8_t { info, notice, warning, error };
std::string_view text_of(Severity severity);

// One event, as shown in the journal, the scenario files, `hapair events` and `hapair why`. `kind` is a stable name
// such as "verdict". `text` says what happened, why, and what to do. `decision` groups related events; 0 means none.
struct Record {
  Instant when;
  Severity severity = Severity::info;
  std::string kind;
  PoolName pool;  // empty: not about one pool
  std::uint64_t decision = 0;
  std::string text;
  std::vector<std::pair<std::string, std::string>> fields;
};

}  // namespace hapair::agent
