// What the configuration says about fencing and policy, as plain values.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/fence_kinds.h"
#include "agent/types/pool_config.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"

namespace hapair::agent {

enum class FenceAction : std::uint8_t {
  off,
  reboot,  // off, and on again after the round
  cycle,   // like reboot, but a partner that was found off stays off
};
std::string_view text_of(FenceAction action);

struct FenceDeviceConfig {
  std::string name;
  FenceKind kind = FenceKind::agent;
  std::string program;                   // absolute path of the fence agent
  std::vector<std::string> arguments{};  // standard fence agents need none
  ParameterList options;
  FenceAction action = FenceAction::off;
  Duration timeout{};  // for each call of the agent, or for the answer to poison
  Duration delay{};    // before its first call
  // Devices of one level are adjacent in FencingConfig::devices, and must all confirm a fence.
  int level = 0;
  std::size_t position = 0;  // in the configuration file
  std::string home{};        // ipmitool's home: a folder below run_dir
  std::string address{};     // the "ip" option, normalized so that the nodes can compare it
};

struct FencingConfig {
  std::vector<FenceDeviceConfig> devices;       // against the partner, in the order in which they are tried
  Duration off_time = std::chrono::seconds(5);  // between off and on in a reboot
  int attempts = 0;                             // rounds through the devices before a takeover is given up
  Duration retry{};                             // between two rounds
  int limit = 0;                                // the most automatic fences within `limit_within`; 0: no limit
  Duration limit_within{};
  bool accept_suspend_risk = false;
};

struct HeartbeatConfig {
  Duration floor{};        // the shortest heartbeat timeout
  Duration ceiling{};      // the longest
  Duration agent_floor{};  // the shortest timeout for hapaird's heartbeat
  // The timeout of each boot or shutdown phase of the partner, by its number; zero: none.
  std::array<Duration, ccm::kBootPhases> phase_bounds{};
};

enum class ArbiterKind : std::uint8_t {
  none,     // a takeover needs a confirmed fence, a release or a reboot
  mailbox,  // also the expiry of a lease on the mailbox disks (agent/core/lease/node_lease.h)
  // Pacemaker places the pools through ocf:hapair:storage-pair (agent/core/placement)
  pacemaker,
  corosync,  // like mailbox, with leases on Corosync's quorum (agent/core/arbiter/quorum_lease.h)
};
std::string_view text_of(ArbiterKind arbiter);

// For ArbiterKind::pacemaker.
struct PacemakerConfig {
  // When the partner is silent, make Corosync check its membership at once. It then drops the partner after
  // `consensus`, without waiting for the token timeout.
  bool look_at_once = true;
  Duration consensus{};
  bool request_fence = false;  // ask Pacemaker to fence a silent partner, even if it is still a Corosync member
  std::string node{};          // the cluster's names for this node and the partner; empty: hapair's
  std::string partner_node{};
  ParameterList resources{};    // the ID of each pool's storage-pair resource, if it is not the pool's name
  std::string stonith_admin{};  // Pacemaker's and Corosync's programs
  std::string cmapctl{};
  Duration timeout{};  // for each request
};

// Reporting to a larger Corosync cluster. Independent of the arbiter.
struct CorosyncConfig {
  bool fleet = false;  // exchange node states through a process group (`hapair fleet`)
  std::string group{};
};

// A program with the interface of Pacemaker's alert agents.
struct AlertAgentConfig {
  std::string path;  // absolute
  std::string recipient{};
  ParameterList options{};  // extra environment variables, like an alert's instance attributes
  Duration timeout{};
};

// For ArbiterKind::mailbox and corosync.
struct LeaseConfig {
  Duration duration{};  // how long a check of the mailbox disks or Corosync lets a pool run
  Duration stop{};      // the time allowed for the stop after that, before the watchdog resets the node
};

struct TakeoverConfig {
  bool automatic = true;
  Duration hold{};                          // how long a verdict must last before it is acted on
  Duration agent_silent{};                  // how long the partner's hapaird may be missing before a takeover
  Duration ccm_silent{};                    // how long its ccmd may be missing
  std::optional<Duration> storage_stalled;  // how long its storage may stall; empty: an operator decides
  Duration reboot_silent{};                 // how long to wait for a partner that shut down and kept its pools
  Duration silence{};                       // how long a partner may be silent before it is fenced without proof
};

struct GivebackConfig {
  bool automatic = true;
  Duration stable{};  // how long the partner must be healthy before a giveback
  Duration bound{};   // how long the partner has to start the pool, before this node takes it back
  int limit = 0;      // the most automatic givebacks of a pool within `limit_within`; 0: no limit
  Duration limit_within{};
};

}  // namespace hapair::agent
