// What the configuration says about pools, as plain values.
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

namespace hapair::agent {

// Parameters for an agent, sorted by name.
using ParameterList = std::vector<std::pair<std::string, std::string>>;

enum class ResourceKind : std::uint8_t { ocf, systemd, reservation, address };

struct ResourceConfig {
  std::string name;
  ResourceKind kind = ResourceKind::ocf;
  std::string type;      // as configured: "ocf:heartbeat:Filesystem", "systemd:nfs-server.service", "scsi:reservation"
  std::string provider;  // ocf only: "heartbeat"
  std::string agent;     // ocf only: "Filesystem"
  std::string unit;      // systemd only: "nfs-server.service"
  ParameterList parameters;
  std::vector<std::string> devices{};  // reservations only: whole disks
  // For a reservation without `devices`: the pool's storage, whose underlying disks are reserved. Each item is
  // "device:PATH", "lvm:GROUP", "zfs:POOL" or "md:ARRAY MDADM_CONF".
  std::vector<std::string> storage{};
  Duration command_timeout{};      // reservations only: for each SCSI command
  int max_missing_disks = 0;       // reservations only
  std::vector<std::size_t> after;  // indexes of the pool's resources that start before this one and stop after it
  Duration start_timeout{};
  Duration stop_timeout{};
  Duration monitor_timeout{};
  Duration monitor_interval{};  // from the start of one monitor to the next; zero: never
  OnFailure on_failure = OnFailure::restart;
  int restarts = 0;                     // for OnFailure::restart
  std::array<bool, 3> timeout_given{};  // by ResourceAction; the agent's metadata may raise an unset timeout
  bool builtin_check = true;            // checks a file system's I/O, or an address's link
  std::string program{};                // ocf only: the agent's path
  NodeName node{};                      // the node that has read it, for parameters that differ between the nodes
  NodeName partner{};

  // Whether hapair's or Debian's agent runs it, and not that of another provider.
  [[nodiscard]] bool is_standard() const { return provider == "heartbeat" || provider == "hapair"; }
  [[nodiscard]] bool is(std::string_view standard) const { return agent == standard && is_standard(); }
  // Empty if it is not set.
  [[nodiscard]] std::string parameter(std::string_view key) const {
    const auto it = std::ranges::find(parameters, key, &ParameterList::value_type::first);
    return it == parameters.end() ? std::string() : it->second;
  }
  // parameter() as a function, for the parsers that the helper programs share.
  [[nodiscard]] auto settings() const {
    return [this](std::string_view key) { return parameter(key); };
  }
};

// A program that can block a planned move of the pool.
struct VetoConfig {
  std::string name;
  std::vector<std::string> program;  // the first word is an absolute path
  Duration timeout{};
};

struct PoolConfig {
  PoolName name;
  NodeName home;
  std::vector<ResourceConfig> resources;  // at least one; `after` has no cycle
  std::vector<VetoConfig> vetoes{};       // run in this order
  SequenceLimits limits{};
  OnStopFailure on_stop_failure = OnStopFailure::fence;
  std::vector<std::string> ping_targets{};  // IP addresses on the client network
  int space_warning_percent = 0;            // zero: never
};

using PoolList = std::vector<PoolConfig>;

}  // namespace hapair::agent
