// The words of the agent's thinking. No file descriptor, thread, clock or protobuf here or anywhere in agent/core.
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

// A pool and a resource by their places in the configuration.
using PoolIndex = std::size_t;
struct ResourceId {
  PoolIndex pool = 0;
  std::size_t resource = 0;
  auto operator<=>(const ResourceId&) const = default;
};

enum class ResourceAction : std::uint8_t { start, stop, monitor };
std::string_view text_of(ResourceAction action);

// What one action of a resource agent came to. The shell maps exit codes of OCF agents and systemd's answers to these.
enum class ActionOutcome : std::uint8_t {
  succeeded,    // started, stopped, or running
  not_running,  // of a monitor: cleanly stopped (OCF_NOT_RUNNING)
  failed,       // the agent says so; `reason` is its own sentence
  timed_out,    // the action was ended at its timeout; what it left behind is not known
};
std::string_view text_of(ActionOutcome outcome);
struct ActionResult {
  ActionOutcome outcome = ActionOutcome::failed;
  int code = 0;        // the agent's exit code, where there is one
  std::string reason;  // for the operator; empty on success
  Duration took{};
  bool unusable = false;  // it failed because the resource is not installed or is misconfigured on this node
  std::string output{};   // of a failure: the end of the program's error output
};

// What keeps clients from reaching a pool on one node. Less is better, and links count first.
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
  static constexpr std::uint16_t kConflict = 512;  // two pools, or a pool and a mailbox disk, use the same thing
  static constexpr std::uint16_t kVolatileCache = 1024;

  std::uint16_t node = 0;
  std::uint16_t missing_disks = 0;  // a bit for each pool, in the publisher's order
  bool operator==(const NodeFaults&) const = default;
};

// A fence method's answer. Unknown is not confirmed.
enum class FenceResult : std::uint8_t { confirmed, failed, unknown };
std::string_view text_of(FenceResult result);
struct FenceReport {
  FenceResult result = FenceResult::unknown;
  std::string device;  // which one answered last
  std::string reason;  // empty where confirmed
  Duration took{};
  bool by_operator = false;  // `device` is who said so
  bool by_partner = false;   // confirmed by the partner itself: it lives, and has stopped every pool (poison)
  bool by_disks = false;     // only its disks were taken from it: it may run on
  bool by_query = false;     // the power was off already; nothing was switched
};

// No pool comes to an epoch above it: there is room over it for what is added.
inline constexpr std::uint64_t kHighestKeptEpoch = std::uint64_t{1} << 62;
// A claim is at most so far above the highest epoch that its node knows of.
inline constexpr std::uint64_t kClaimReach = 3;

// How often this node was fenced or reset because it could not stop a pool (agent/core/fencing/reset_limit.h).
struct ResetRecord {
  static constexpr std::uint8_t kLimit = 3;

  std::uint8_t count = 0;
  bool served = false;     // by either node, since the last one
  bool requested = false;  // in this boot, and not yet counted

  [[nodiscard]] bool allows_another() const { return count == 0 || (served && count < kLimit); }
  bool operator==(const ResetRecord&) const = default;
};

// What must survive a crash of this node, pool by pool. Written whole, before anything that rests on it is done.
struct PoolDurable {
  PoolName pool;
  Epoch epoch;            // the highest epoch known
  NodeName owner;         // who holds `epoch`; empty: nobody yet
  bool released = false;  // `owner` stopped the pool and offers it to its partner
  Epoch claim;            // this node's claim under way; 0: none
  // The life of the partner's kernel in which it holds the pool, or may have started it with this node's consent. Of
  // `owner` partner only; not known after this node's own kernel booted, until the partner's page tells it again.
  BootId partner_boot;
  bool held = false;  // acquired in the life of the kernel that `boot_id` names: its resources may run here
  // Written in an earlier life of this kernel, and whose the pool is was not seen since: the partner may have come to
  // it, or given it away, without this node.
  bool earlier_life = false;
  // Of `owner` this node: its partner may take the pool when this node's lease must have run out (lease.h), so nothing
  // of it runs here without one.
  bool leased = false;
  // Of `owner` partner, and while it lives as `partner_boot`: what `leased` is there. 0: it may serve without a lease.
  Epoch armed{};
  // Of `leased` and `armed`, as the owner told it: from a decided claim until its lease is over, and which mailbox
  // disks it looks at (mailbox_digest()).
  std::chrono::milliseconds lease_over{};
  std::uint64_t mailbox = 0;
  Directive directive{};
  Settings unsynced = 0;  // changed here, and not yet seen in the partner's directive
  ResetRecord resets{};
  // Under Pacemaker: the digest of the pool's disks and addresses when the partner last had the same, or
  // kUsageDiffers. 0: never compared.
  std::uint16_t agreed_usage = 0;
  bool operator==(const PoolDurable&) const = default;
};
inline constexpr std::uint16_t kUsageDiffers = 0xffff;
inline constexpr std::size_t kFencesKept = 16;
struct DurableState {
  BootId boot_id;  // of the life of the kernel in which this was written; in another life nothing is held
  std::vector<PoolDurable> pools;
  Inhibitions inhibitions{};
  std::vector<FenceStamp> fences{};  // oldest first, at most kFencesKept
  StandbyDirectives standby{};
  bool operator==(const DurableState&) const = default;
};

enum class Severity : std::uint8_t { info, notice, warning, error };
std::string_view text_of(Severity severity);

// One entry of the node's history: the same in the journal, the scenario files, `hapair events` and `hapair why`.
// `kind` is a stable word such as "verdict" or "takeover-started"; `text` says what happened, to what, why, and what to
// do. `decision` ties together what belongs to one decision; 0: to none.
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
