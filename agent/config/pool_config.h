// What the configuration says about pools, fencing and policy, as plain values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/pool/pool_sequence.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"

namespace hapair::agent {

// Names and values in the order of the names; what they mean is the agent's that gets them.
using ParameterList = std::vector<std::pair<std::string, std::string>>;

enum class ResourceKind : std::uint8_t { ocf, systemd, reservation, address };

struct ResourceConfig {
  std::string name;
  ResourceKind kind = ResourceKind::ocf;
  std::string type;      // as configured: "ocf:heartbeat:Filesystem", "systemd:nfs-server.service", "scsi:reservation"
  std::string provider;  // of ocf: "heartbeat"
  std::string agent;     // of ocf: "Filesystem"
  std::string unit;      // of systemd: "nfs-server.service"
  ParameterList parameters;
  std::vector<std::string> devices{};  // of a reservation: the disks, each as a whole
  // Of a reservation without `devices`: the pool's storage, whose disks it follows. Each is "device:PATH", "lvm:GROUP",
  // "zfs:POOL" or "md:ARRAY MDADM_CONF".
  std::vector<std::string> storage{};
  Duration command_timeout{};      // of a reservation: of each SCSI command
  int max_missing_disks = 0;       // of a reservation
  std::vector<std::size_t> after;  // places in the pool's list; started after these and stopped before them
  Duration start_timeout{};
  Duration stop_timeout{};
  Duration monitor_timeout{};
  Duration monitor_interval{};  // from the start of one monitor to the next; zero: never
  OnFailure on_failure = OnFailure::restart;
  int restarts = 0;                     // of OnFailure::restart
  std::array<bool, 3> timeout_given{};  // by ResourceAction; the agent's metadata may raise the others
  bool builtin_check = true;            // of a file system's I/O, or of an address's link

  // Empty if it is not set.
  [[nodiscard]] std::string parameter(std::string_view key) const {
    const auto it = std::ranges::find(parameters, key, &ParameterList::value_type::first);
    return it == parameters.end() ? std::string() : it->second;
  }
};

// A program that is asked before a planned move of the pool.
struct VetoConfig {
  std::string name;
  std::vector<std::string> program;  // the first is an absolute path
  Duration timeout{};
};

struct PoolConfig {
  PoolName name;
  NodeName home;
  std::vector<ResourceConfig> resources;  // at least one; `after` has no circle
  std::vector<VetoConfig> vetoes{};       // asked in this order
  SequenceLimits limits{};
  OnStopFailure on_stop_failure = OnStopFailure::fence;
  std::vector<std::string> ping_targets{};  // IP addresses on the client network
};

enum class FenceAction : std::uint8_t {
  off,
  reboot,  // off, and when the round is over on again
  cycle,   // the same, but a partner that was found off stays off
};
std::string_view text_of(FenceAction action);

// Selects the driver in agent/config/fence_types. Other code asks the driver.
enum class FenceKind : std::uint8_t {
  agent,   // of the fence-agents package, or of the same form
  scsi,    // hapair-reserve: takes the disks of all pools, and stops nothing but writes to them
  poison,  // no device: the partner's ccmd is told over a rail to stop its pools, or to reset itself
  ipmi,    // the partner's BMC, through ipmitool
};

struct FenceDeviceConfig {
  std::string name;
  FenceKind kind = FenceKind::agent;
  std::string program;                   // absolute path of the fence agent
  std::vector<std::string> arguments{};  // of its command line; those of the package need none
  ParameterList options;
  FenceAction action = FenceAction::off;
  Duration timeout{};  // of each call of the agent; of poison, for its answer
  Duration delay{};    // before its first call
  // Those of one level stand together in FencingConfig::devices, and confirm a fence only all together.
  int level = 0;
  std::size_t position = 0;  // in the configuration file
  std::string home{};        // of ipmitool: a folder below run_dir
  std::string address{};     // its option ip, in a form that the two nodes can compare
};

struct FencingConfig {
  std::vector<FenceDeviceConfig> devices;       // against the partner, in the order in which they are tried
  Duration off_time = std::chrono::seconds(5);  // of a reboot, from off to on
  int attempts = 0;                             // rounds through the devices before a takeover is given up
  Duration retry{};                             // between two rounds
  int limit = 0;                                // fences by itself within `limit_within`; 0: any number
  Duration limit_within{};
};

struct HeartbeatConfig {
  Duration floor{};        // a partner is never called silent earlier than this
  Duration ceiling{};      // nor later than this
  Duration agent_floor{};  // the same floor for the beat of the partner's agent
  // How long the partner may stand in a phase of its boot or shutdown, by the phase's number; zero: without a bound.
  std::array<Duration, ccm::kBootPhases> phase_bounds{};
};

enum class ArbiterKind : std::uint8_t {
  none,     // only confirmed fencing, a release or a reboot permits
  mailbox,  // and the end of a lease that the mailbox disks give (agent/core/arbiter/lease.h)
  // Pacemaker says which node serves a pool, through ocf:hapair:storage-pair (agent/core/placement)
  pacemaker,
  corosync,  // as mailbox, of a lease that Corosync's quorum gives (agent/core/arbiter/quorum_lease.h)
};
std::string_view text_of(ArbiterKind arbiter);

// Of ArbiterKind::pacemaker.
struct PacemakerConfig {
  // A partner that is silent here: have Corosync look for it at once, and give it up when it has not answered within
  // `consensus`, instead of waiting until its token is lost.
  bool look_at_once = true;
  Duration consensus{};
  bool request_fence = false;  // have Pacemaker fence it, also where Corosync still finds it
  std::string node{};          // what the cluster calls this node, and the partner; empty: as hapair does
  std::string partner_node{};
  ParameterList resources{};    // what the cluster calls the storage-pair resource of a pool; others: as the pool
  std::string stonith_admin{};  // programs of Pacemaker's and Corosync's
  std::string cmapctl{};
  Duration timeout{};  // of a request
};

// What this node tells a larger cluster, where it is in one; independent of the arbiter.
struct CorosyncConfig {
  bool fleet = false;  // tell a process group how this node stands, and show all that others tell (`hapair fleet`)
  std::string group{};
};

// A program of the form of Pacemaker's alert agents, told what this node decides.
struct AlertAgentConfig {
  std::string path;  // absolute
  std::string recipient{};
  ParameterList options{};  // further variables of its environment: the instance attributes of an alert
  Duration timeout{};
};

// Of ArbiterKind::mailbox and corosync.
struct LeaseConfig {
  Duration duration{};  // how long a look at the mailbox disks, or at Corosync, lets a pool run
  Duration stop{};      // its stop may take so long after that before the watchdog resets the node
};

struct TakeoverConfig {
  bool automatic = true;
  Duration hold{};                          // how long a verdict must stand before it is acted on
  Duration agent_silent{};                  // how long a partner may be without its agent before its pools are taken
  Duration ccm_silent{};                    // the same of its CCM
  std::optional<Duration> storage_stalled;  // the same of a storage that stands still; nothing: an operator decides
  Duration reboot_silent{};  // the same of all of it, where it went down in an orderly way and keeps its pools
  Duration silence{};        // how long a partner may be silent before it is fenced without proof
};

struct GivebackConfig {
  bool automatic = true;
  Duration stable{};  // how long the partner must be well before it gets its pool back
  Duration bound{};   // how long it may take to take it; then this node takes it back
  int limit = 0;      // givebacks of one pool by itself within `limit_within`; 0: any number
  Duration limit_within{};
};

}  // namespace hapair::agent
