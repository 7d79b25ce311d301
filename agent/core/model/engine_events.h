// The engine's configuration, input events and output commands (agent/core/engine.h).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/arbiter/ownership_ballot.h"
#include "agent/core/arbiter/quorum_lease.h"
#include "agent/core/model/boot_memory.h"
#include "agent/core/model/copy_state.h"
#include "agent/core/model/fence_timing.h"
#include "agent/core/model/model.h"
#include "agent/core/model/resource_plan.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/poison.h"
#include "ccm/wire/status_page.h"
#include "heartbeat/local_health.h"
#include "heartbeat/sighting.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

enum class OnStopFailure : std::uint8_t { fence, block };

struct PoolPlan {
  PoolName name;
  NodeName home;
  std::vector<ResourcePlan> resources;
  std::vector<std::string> vetoes{};  // the veto programs' names, for display
  Duration vetoes_time{};             // their total timeout
  SequenceLimits limits{};
  OnStopFailure on_stop_failure = OnStopFailure::fence;
  bool reserves_disks = false;     // a failure may then mean that the partner has preempted this node
  std::uint16_t digest = 0;        // hash of the settings that both nodes must share
  std::uint16_t usage_digest = 0;  // hash of its disks and addresses; never 0 in a daemon
  bool may_reset_node = false;     // a failed stop may reset the node without a watchdog
  bool has_storage = false;        // CheckStorage applies to it
  bool replicated = false;         // each node has its own copy of the data; see CopySeen
  FullDigests full_digests{};
  std::vector<StorageName> storage{};  // of all its resources, each once
  std::uint64_t storage_digest = 0;    // changes with `storage`
};

// What proves that a lease has expired (lease.h).
enum class LeaseArbiter : std::uint8_t {
  none,     // no pool runs under a lease
  mailbox,  // ballots on the mailbox disks
  quorum,   // Corosync's quorum (quorum_lease.h)
};

struct EnginePolicy {
  bool automatic_takeover = true;
  Duration takeover_hold{};                 // how long a verdict must last before a takeover
  Duration agent_silent{};                  // how long the partner's hapaird may be missing while its node is alive
  Duration ccm_silent{};                    // the same for its ccmd
  std::optional<Duration> storage_stalled;  // the same for stalled storage; empty: an operator decides
  // How long a partner may be silent after a clean shutdown that keeps its pools. It may be rebooting, and its new boot
  // ID is then the proof.
  Duration reboot_silent{};
  int fence_attempts = 3;
  // The most automatic fences within fence_window. After that an operator decides. 0: no limit.
  int fence_limit = 3;
  Duration fence_window = std::chrono::hours(1);
  Duration fence_retry{};
  Duration beats_end{};  // how soon a fenced partner's heartbeats must stop
  bool automatic_giveback = true;
  Duration giveback_stable{};                          // how long the home node must be alive and ready first
  Duration giveback_bound = std::chrono::seconds(10);  // how long a release is offered before it is taken back
  // After this many automatic givebacks within giveback_window, a returned pool stays here. 0: no limit.
  int giveback_limit = 3;
  Duration giveback_window = std::chrono::hours(1);
  bool hand_over_at_shutdown = true;
  // A pool that failed here is tried again after a pause, which doubles with each failure.
  Duration first_retry = std::chrono::seconds(5);
  Duration longest_retry = std::chrono::seconds(60);
  Duration network_debounce = std::chrono::seconds(5);  // how long the partner's client network must be better
  Duration standby_probe = std::chrono::seconds(60);    // between two probes of a pool that is served elsewhere
  Duration stray_probe = std::chrono::seconds(5);       // the same, once something of it was found in use here
  Duration fence_wait = std::chrono::seconds(30);       // after a failed stop, before this node resets itself instead
  bool fences = true;                                   // a fence device is configured
  // Pacemaker places the pools. Of the settings above, only giveback_bound applies.
  bool cluster_decides = false;
  // With cluster_decides, for a silent partner: whether to trigger a Corosync membership check, and whether to request
  // a fence.
  bool checks_membership = false;
  bool asks_for_fences = false;
  LeaseArbiter lease_arbiter = LeaseArbiter::none;
  // The following settings apply only with a lease arbiter.
  Duration lease{};             // how long a check of the mailbox disks or Corosync lets a pool run
  Duration lease_stop{};        // the time allowed for the stop after that, before the watchdog resets this node
  Duration watchdog_timeout{};  // as configured
  Duration silence{};          // without proof, nothing destructive starts before the partner has been silent this long
  Duration fence_delay{};      // the configured delay before the first device that works in a split
  Duration fence_acting{};     // FenceTiming::acting, as long as no device has been measured
  bool queries_power = false;  // a device may be able to report the partner's power state
  std::optional<Duration> measured_acting{};  // from FenceTurnMeasured
  FenceTargets fence_targets{};
  bool has_mailbox = false;   // ccmd sends heartbeats over a disk
  bool fences_disks = false;  // a fence device takes the reserved disks
};

inline FenceTiming fence_timing(const EnginePolicy& policy) {
  using std::chrono::ceil;
  using std::chrono::milliseconds;
  return {ceil<milliseconds>(std::max(policy.silence, policy.takeover_hold) + policy.fence_delay),
          ceil<milliseconds>(policy.measured_acting.value_or(policy.fence_acting))};
}

struct EngineConfig {
  NodeName self;
  NodeName partner;
  std::vector<PoolPlan> pools;
  EnginePolicy policy;
  std::uint64_t shared_config_hash = 0;
  std::uint64_t run_id = 0;          // random for each run of hapaird, never 0
  std::uint64_t first_decision = 1;  // above every decision number in the event log

  [[nodiscard]] bool at_home(PoolIndex pool) const { return pools[pool].home == self; }
  [[nodiscard]] ccm::PairSide own_side() const { return ccm::side_of(self, partner); }
  // Stands for the slot of the node leases wherever a ballot names a pool.
  [[nodiscard]] PoolIndex node_slot() const { return pools.size(); }
  [[nodiscard]] bool has_witness() const { return policy.lease_arbiter == LeaseArbiter::mailbox; }
};

// Events.
struct Started {
  std::optional<DurableState> durable;        // empty: there was no record
  std::optional<std::string> record_problem;  // the record is unreadable, so the node stays offline
  BootId boot_id;
  BootMemory memory{};                                     // from the last SaveMemory of this boot
  std::expected<StorageRecordSet, std::string> storage{};  // from the last SaveStorageRecords
};
struct PartnerAssessed {
  heartbeat::Assessment assessment;
  std::optional<Instant> acknowledged_at{};  // the last heartbeat that both nodes acknowledged, as ccmd knows it
};
// Sent when this node's overload, and therefore its heartbeat timeouts, change.
struct LocalStrained {
  heartbeat::Strain strain;
};
// hapaird, or the whole node, has not run for that long.
struct StallEnded {
  static constexpr Duration kShortest = std::chrono::seconds(1);
  Duration length{};
};
struct PartnerBlock {  // from an authenticated page or notice (partner_blocks.h)
  ccm::AgentBlockLayout block;
  BootId boot_id{};       // from that page or heartbeat
  std::string channel{};  // "mailbox disk shared"; empty: a rail
  bool heard = false;     // for a disk: see PartnerHeard
  ccm::AgentExtensionLayout extension{};
};
// Whether the partner's hapaird is heard over mailbox disks while the rails are silent. Sent on a change.
struct PartnerHeard {
  bool heard = false;
  std::string channel{};
};
// An authenticated page, sent before its verdict and its block. It is sent when the boot ID or phase changes, and for
// every page while wants_sighting().
struct PartnerSeen {
  heartbeat::Sighting sighting;
};
struct Durable {
  std::uint64_t generation = 0;  // everything up to this one is on disk
};
struct NotDurable {
  std::uint64_t generation = 0;
  std::string why;
  bool untouched = false;  // the previous record is certainly still in place
};
struct StateDiskSuspect {};  // a write would probably fail
struct OwnPhase {            // the phase that ccmd is publishing when hapaird connects
  ccm::BootPhase phase = ccm::BootPhase::unknown;
};
struct ClientNetworkSeen {  // sent on a change
  PoolIndex pool = 0;
  NetworkFaults faults;
  std::string detail{};    // "eth0 has no link"
  bool cut_off = false;    // no client can reach the pool here
  bool multipath = false;  // clients use all its addresses at once, so a move would only interrupt the working paths
};
struct ResourceSuspect {  // the resource may have died, so monitor it now
  PoolIndex pool = 0;
  std::string resource;
};
struct FenceProgress {  // a device's intermediate result; only logged
  std::string text;
};
struct FenceDone {
  FenceReport report;
};
struct PowerQueried {  // answers QueryPower
  bool off = false;    // every device of one level is trusted and reads off
  std::string device{};
  Duration took{};
};
struct FenceDeviceBack {};  // an unresponsive device answers again, and reads "on"
// This node's measured turn length. Sent at start, after a reload, and while the partner can read it.
struct FenceTurnMeasured {
  Duration acting{};
};
struct SignGiven {  // answers GiveSign (view/disk_signs.h)
  enum class Result : std::uint8_t { no_disks, given, failed, preempted };
  Result result = Result::failed;
};
struct SignsRead {  // answers ReadSigns
  enum class Reach : std::uint8_t { none, some, all };
  Reach reach = Reach::none;             // how many of the disks not held here were readable
  std::optional<std::uint64_t> count{};  // changes with each sign of life; empty if the partner reserves none
  bool operator==(const SignsRead&) const = default;
};
struct MailboxSeen {  // the state of a majority of the mailbox disks; sent on a change
  bool reached = false;
  bool partner_heard = false;
  std::uint64_t late_beats = 0;  // partner heartbeats that arrived too late to count
  // Each node may have its own copy of a disk, with the same identity and one old heartbeat.
  enum class Sharing : std::uint8_t { unknown, shown, not_shown };  // not_shown: for longer than a heartbeat needs
  Sharing sharing = Sharing::unknown;
  bool operator==(const MailboxSeen&) const = default;
};
struct ActionDone {
  ResourceId resource;
  ResourceAction action = ResourceAction::monitor;
  ActionResult result;
};
struct StorageChecked {  // answers CheckStorage
  PoolIndex pool = 0;
  std::uint64_t serial = 0;
  std::string holder{};  // a sentence that names what can still write to the storage; empty: it is free
};
struct StorageIdentified {  // answers IdentifyStorage
  PoolIndex pool = 0;
  std::uint64_t serial = 0;
  StorageMap seen{};
  std::string problem{};  // why nothing could be read
};
struct StorageRecordsSaved {  // answers SaveStorageRecords, up to `serial`
  std::uint64_t serial = 0;
  std::string problem{};
};
struct PartnerStorageRecords {  // from the partner's SendStorageRecords
  StorageRecordSet records;
};
// What a restarted hapaird must know about a pool's witness. Empty without one.
struct WitnessRecord {
  Epoch harmless{};           // see CopyLeases
  std::uint64_t witness = 0;  // the mailbox_digest() of the disks that were read; 0: none
  bool operator==(const WitnessRecord&) const = default;
};
// This node's copy of a replicated pool. Sent on a change, and first before any ActionDone of that pool.
//
// The provider holds a pool's writes, and its start, while the link is down and the partner's copy may be current. It
// reports a hold only after it has counted every connection that came before it.
struct CopySeen {
  PoolIndex pool = 0;
  CopyState state = CopyState::unknown;
  bool linked = false;
  std::uint64_t connections = 0;    // changes each time the link comes up
  std::uint64_t hold = 0;           // another number for each hold; 0: none
  bool agreed_earlier = false;      // the last StoreAgreement of an earlier hapaird in this boot
  WitnessRecord witness_earlier{};  // the same
  bool in_use = false;              // this node may write to it
  bool partner_uses = false;        // the link shows that the partner may write to its own
  bool partner_complete = false;    // this copy is unusable, and the partner's is known to have every write
  bool operator==(const CopySeen&) const = default;
};
struct CopyOutdated {  // answers OutdateCopy
  PoolIndex pool = 0;
  std::string problem{};  // empty: the copy cannot be served until it has been connected again
};
struct OperatorCommand {
  // Only Pacemaker uses promote and demote, each for one pool.
  enum class Kind : std::uint8_t {
    takeover,
    giveback,
    reset_record,
    inhibit,
    allow,
    confirm_down,
    promote,
    demote,
    stop_pool,
    start_pool,
    move_pool,
    clear_pool,
    maintain_pool,
    resume_pool,
    standby_on,
    standby_off,
    restart_resource,
    cleanup_resource,
    accept_storage,
  };
  Kind kind = Kind::takeover;
  std::vector<PoolIndex> pools{};                // empty: every eligible pool
  bool force = false;                            // takeover, confirm_down: even if something answers
  std::string by{};                              // who asked, for the log
  bool ignore_vetoes = false;                    // takeover, giveback: vetoes run, but are only logged
  Inhibited what = Inhibited::takeover;          // inhibit, allow
  std::string reason{};                          // inhibit, and the commands that set a hold
  std::optional<std::chrono::seconds> length{};  // the same, and promote; empty means unlimited
  std::string partner{};                         // confirm_down: the name that was typed
  Epoch above{};                                 // promote: the highest epoch that the cluster has seen
  std::string node{};                            // move_pool, standby: as typed; empty: this node
  std::string resource{};                        // restart_resource, cleanup_resource: as typed
  HoldCause cause = HoldCause::operator_;        // beside `reason`
  bool without_options = false;                  // it does not come from a command line
};
// A reload. Pools that the engine does not have are ignored, and those that are not listed are stopped. Answered with
// PoolsChanged; one at a time.
struct ChangePools {
  struct Move {  // a disk, address or resource changes pools
    PoolName from;
    PoolName to;
    bool operator==(const Move&) const = default;
  };
  std::vector<PoolPlan> pools;
  std::uint64_t shared_config_hash = 0;
  std::vector<Move> moves{};
};
struct FaultsSeen {  // sent on a change
  NodeFaults faults;
};
struct VetoDone {  // answers AskVetoes
  PoolIndex pool = 0;
  std::vector<std::string> output_text;  // the objections, each with its source
};
// What this node's leases depend on (lease.h). Sent on a change.
struct LeasePreconditions {
  bool watchdog = false;             // the watchdog is armed
  bool tested = false;               // a test has let it reset this machine
  Duration bound{};                  // it resets this node at most this long after `fed_until`
  std::optional<Instant> fed_until;  // the FeedUntil deadline that ccmd has applied
  std::uint64_t mailbox = 0;         // mailbox_digest() or quorum_digest(); 0: unknown, or unusable for leases
  std::string problem{};             // arbiter corosync: why its quorum is unusable; otherwise empty

  void take_watchdog(const LeasePreconditions& other) {
    watchdog = other.watchdog;
    tested = other.tested;
    bound = other.bound;
    fed_until = other.fed_until;
  }
};
// Whether the kernel confirms that the packet gate is on every interface, and DRBD below every pool. Sent on a change.
struct GateSeen {
  bool covers = false;
};
struct QuorumSeen {  // answers CheckQuorum if the check completed; otherwise the engine asks again
  QuorumCheck look;
};
struct BallotDone {  // answers RunBallot
  PoolIndex pool = 0;
  BallotOutcome outcome;
};
// The partner's order to stop every pool, as ccmd accepted it. A restarted hapaird receives it again.
struct Poisoned {
  ccm::PoisonOrder order;
};
// The order was withdrawn before this node obeyed it.
struct PoisonOver {
  ccm::PoisonOrder order;
};
// A request to the cluster about the partner.
enum class ClusterNotice : std::uint8_t {
  look,   // make Corosync check its membership now, instead of waiting for the token timeout
  fence,  // make Pacemaker fence it
  down,   // report proof that the boot which held its pools has ended
};
struct ClusterReported {  // answers ReportToCluster: once for a preceding membership check, and once for the request
  ClusterNotice word = ClusterNotice::look;
  bool done = false;
  std::string output_text{};  // the error
  Duration took{};
};
struct ShutdownAsked {
  bool may_restart = false;  // the node stays up, and nothing says that hapaird stays stopped
};
struct Tick {};
using Event =
    std::variant<Started, PartnerAssessed, PartnerSeen, LocalStrained, StallEnded, PartnerBlock, PartnerHeard, Durable,
                 NotDurable, FenceProgress, FenceDone, PowerQueried, FenceDeviceBack, FenceTurnMeasured, ActionDone,
                 OperatorCommand, VetoDone, LeasePreconditions, QuorumSeen, BallotDone, Poisoned, PoisonOver,
                 ClusterReported, StateDiskSuspect, OwnPhase, ClientNetworkSeen, ResourceSuspect, ChangePools,
                 FaultsSeen, StorageChecked, SignGiven, SignsRead, MailboxSeen, CopySeen, CopyOutdated,
                 StorageIdentified, StorageRecordsSaved, PartnerStorageRecords, GateSeen, ShutdownAsked, Tick>;

// Commands.
// What a start or a stop of a pool's reservation must leave alone.
enum class DiskCare : std::uint8_t {
  none,
  // The partner may have the pool, so a start must not preempt its reservation. A stop must not free the disks: if this
  // node did preempt the partner, the partner could resume writing without noticing.
  partner_may_serve,
  // Only for a stop: the partner may be hung with the pool mounted, so the disks must go on refusing its writes.
  // Unlike the former, this remembers a disk that was lost, which bars this node from the disk fence.
  keep_fence,
};
// Only a StorageProof can make a start.
struct RunResource {
  static RunResource stop(ResourceId id, Duration limit, DiskCare given) {
    return {id, ResourceAction::stop, limit, given};
  }
  static RunResource monitor(ResourceId id, Duration limit) {
    return {id, ResourceAction::monitor, limit, DiskCare::none};
  }

  ResourceId resource;
  ResourceAction action;
  Duration timeout;
  DiskCare care;

 private:
  friend class StorageProof;
  RunResource(ResourceId id, ResourceAction what, Duration limit, DiskCare given)
      : resource(id), action(what), timeout(limit), care(given) {}
};
struct HurryAction {  // shortens the timeout of the resource's running action, which is still answered
  ResourceId resource;
  Duration within = std::chrono::seconds(1);
};
// Asks the kernel whether the pool's storage is free. It need not be answered once another check of the pool, or a
// start of one of its resources, has followed.
struct CheckStorage {
  PoolIndex pool = 0;
  std::uint64_t serial = 0;
  bool for_reload = false;            // check only the storage that the reload removes from this pool
  std::vector<StorageKey> foreign{};  // these names lead to disks that are not the pool's
};
// Reads what the pool's names lead to. It need not be answered once another one for the pool has followed.
struct IdentifyStorage {
  PoolIndex pool = 0;
  std::uint64_t serial = 0;
  bool served = false;  // read a mounted file system's own disk, wherever its name leads now
  bool urgent = false;  // try even if an earlier one hangs
  Duration timeout{};
};
struct SaveStorageRecords {
  std::uint64_t serial = 0;
  StorageRecordSet records;
};
struct SendStorageRecords {  // to the partner; it is repeated, so it may be lost
  StorageRecordSet records;
};
// One round through the configured fence devices.
struct StartFence {
  std::optional<Turns> turns{};  // empty if the partner cannot be fencing too, or an operator asked
  bool spares_disks = false;     // its pools may be healthy, or no pool that waits has reserved disks
  PowerOn power_on = PowerOn::as_configured;
  bool only_disks = false;  // the partner's power must be left alone
};
struct SaveMemory {  // must be stored before the same step's status is published
  BootMemory memory;
};
struct AbandonFence {};  // stop waiting for the round in flight, and try no further device
// Stops the running round before its next destructive step. FenceDone still follows.
struct CancelFence {
  bool withdraw_poison = false;  // no remaining claim needs the partner's answer to poison
};
// Write a sign of life to the reserved disks, or read the partner's (view/disk_signs.h). One of each at a time.
struct GiveSign {};
struct ReadSigns {};
struct ResetNode {};     // at once, without a shutdown
struct QueryPower {};    // switches nothing; one at a time
struct RestorePower {};  // after a query proved a takeover: power the partner on if the action is reboot
struct AskVetoes {       // runs all of the pool's vetoes while it is still served; one request at a time
  PoolIndex pool = 0;
};
struct SetPhase {
  ccm::BootPhase phase = ccm::BootPhase::unknown;
};
struct DiscardRecord {};  // an operator gives up the unreadable record
struct RunBallot {        // one per pool at a time; the daemon supplies the random backoff
  PoolIndex pool = 0;     // or node_slot()
  std::optional<Proposal> proposal{};
};
struct CheckQuorum {};  // queries this node's Corosync ring
struct FeedUntil {      // sets the watchdog's deadline until the next one; empty clears it
  std::optional<Instant> until;
};
// The kernel drops what these pools' addresses send after `until`, and lets all others pass. Without a time, it keeps
// the one that it has, or closes at once. Carried out before the same step's status is published.
struct CloseGateAt {
  std::uint32_t pools = 0;  // a bit for each
  std::optional<Instant> until;
  bool operator==(const CloseGateAt&) const = default;
};
// Reports a failed partner, so that the cluster need not wait for its own timeout.
struct ReportToCluster {
  ClusterNotice word = ClusterNotice::look;
};
// Answers a poison order. `obeyed`: no resource runs here, and the record on disk holds no pool.
struct AnswerPoison {
  ccm::PoisonOrder order;
  bool obeyed = false;
};
// Switches resource indexes to the new configuration of ChangePools. A second swap switches them back.
struct SwapResources {};
struct PoolsChanged {
  std::string problem{};  // empty: the change is complete
  bool busy = false;      // the problem is only that a pool is starting or stopping
};
struct OutdateCopy {  // one per pool at a time
  PoolIndex pool = 0;
};
// Whether the partner has confirmed that this node's copy is current. Kept until the next boot, and stored before the
// same step's status is published.
struct StoreAgreement {
  PoolIndex pool = 0;
  bool agreed = false;
  WitnessRecord witness{};
};
struct DropLink {  // the partner is down, so end the replication link now instead of waiting for its timeout
  PoolIndex pool = 0;
};
struct AnswerHold {
  PoolIndex pool = 0;
  std::uint64_t hold = 0;
  HoldAnswer answer = HoldAnswer::refused;
};
using Command = std::variant<RunResource, HurryAction, StartFence, AbandonFence, CancelFence, QueryPower, RestorePower,
                             AskVetoes, SetPhase, DiscardRecord, RunBallot, CheckQuorum, FeedUntil, AnswerPoison,
                             ReportToCluster, SwapResources, PoolsChanged, CheckStorage, GiveSign, ReadSigns, ResetNode,
                             OutdateCopy, StoreAgreement, DropLink, AnswerHold, SaveMemory, IdentifyStorage,
                             SaveStorageRecords, SendStorageRecords, CloseGateAt>;

struct PersistRequest {
  std::uint64_t generation = 0;
  DurableState state;
};
struct CommandReply {
  bool accepted = false;
  std::string text;
  std::uint64_t decision = 0;
  std::vector<PoolName> pools{};  // those that the command moves
  bool retry = false;             // it was refused for a cause that ends without an operator
  bool under_way = false;         // a reload has begun
};
// Why a command is not carried out.
struct Refused {
  Refused(std::string reason = {}, bool ends_soon = false) : why(std::move(reason)), passes(ends_soon) {}
  std::string why;
  bool passes;
};
struct EngineOutput {
  std::optional<PersistRequest> persist;
  std::vector<Command> commands;
  std::vector<Record> records;
  bool publish = false;
  std::optional<CommandReply> reply;  // to an OperatorCommand
};

// Why the node is in its state, and what an operator can do. Both may be empty.
struct NodeReason {
  std::string why;
  std::string to_do;
  bool passes = false;    // `to_do` is to wait
  bool confirms = false;  // `to_do` offers `hapair confirm-down`
  [[nodiscard]] bool empty() const { return why.empty(); }
  [[nodiscard]] std::string text() const { return why.empty() ? std::string() : why + "; " + to_do; }
};

struct InhibitionReport {
  Inhibited what = Inhibited::takeover;
  Inhibition inhibition;
  std::optional<Duration> left;  // empty: until an operator ends it
};

struct PoolReport {
  PoolState state = PoolState::probing;
  Instant since;
  NodeName owner;  // by the durable record and the partner's page; empty: not known
  Epoch epoch;
  Epoch claim;
  std::string reason;                      // the text of the last transition, or why it needs an operator
  std::optional<PoolState> partner_state;  // as the partner reports it; empty while it does not answer
  bool failed_here = false;
  std::string failure{};             // the cause of its recent failure here
  std::optional<Instant> retry_due;  // when this node may try a pool again that failed here
  std::string network_problem;
  std::optional<Instant> giveback_due;
  bool giveback_limit_reached = false;
  bool leased = false;                // it runs here under a lease
  std::optional<Instant> lease_over;  // when it expires without a renewal
  bool armed = false;                 // this node may take over when the partner's lease expires
  std::optional<Instant> expiry;      // when the partner's lease expires, once the claim is decided
  bool ordered = false;               // the cluster has promoted it here
  bool may_be_held = false;           // some version of the record that may be on disk holds it
  Epoch highest;                      // the highest known epoch; a claim is at most kClaimReach above it
  bool stopped = false;               // by an operator
  bool maintenance = false;
  NodeName pinned_to{};
  bool directive_stored = false;  // on this node's disk, and on the partner's if that responds
  bool differs = false;           // the partner configures the pool differently
  std::string holder{};           // what uses its storage here although its resources are stopped
  bool checking_storage = false;
  bool in_use_on_partner = false;   // the partner reports a holder or a stray resource
  bool may_run_on_partner = false;  // it may be running on the partner
  bool resets_used_up = false;      // another failed stop will not fence or reset this node
  CopyState copy = CopyState::none;
  CopyState partner_copy = CopyState::none;  // `none` also while the partner does not answer
  bool partner_copy_doubted = false;         // it seems current, but may lack what this node wrote alone
  bool copy_eligible = true;
  bool writes_held = false;
  bool witnessed = false;      // the witness can let this node write alone
  NodeReason wrong_storage{};  // why a start here would be refused
};

}  // namespace hapair::agent
