// How a resource's action becomes a call of a program, and what its answer means. The kinds are OCF resource agents
// (Resource Agent API 1.1), systemd units through systemctl, SCSI reservations through hapair-reserve, and addresses
// through hapaird. No process is run here.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

struct ResourcePlaces {
  std::string ocf_root = "/usr/lib/ocf";
  std::string scratch_dir = "/run/resource-agents";  // HA_RSCTMP: the agents' own runtime state
  std::string systemctl = "/usr/bin/systemctl";
  std::string own_unit{};        // hapaird's systemd unit; empty if it has none
  std::string daemon_program{};  // hapaird; empty: file systems are not checked
  std::string reserve_program;
  std::vector<std::string> reserve_identity;  // the arguments of every call: --pair, --node and so on
  // An address's encoded client connections, for its start.
  std::function<std::string(const ResourceConfig&)> connections_to{};
  std::string run_dir{};
};

// "pool-a/fs": the name of its actions in the ledger.
std::string title_of(const PoolConfig& pool, const ResourceConfig& resource);

// `interval` is zero for a probe, and otherwise that of the recurring monitor.
ProcessSpec call_of(const PoolConfig& pool, const ResourceConfig& resource, ResourceAction action, Duration interval,
                    const ResourcePlaces& places, DiskCare care = DiskCare::none);
// The call that reads an OCF agent's metadata.
ProcessSpec metadata_call(const ResourceConfig& resource, const ResourcePlaces& places);
ProcessSpec io_check_call(const std::string& directory, Duration timeout, const ResourcePlaces& places);
// Empty if the pool mounts no disk.
std::optional<ProcessSpec> thaw_call(const PoolConfig& pool, const ResourcePlaces& places);

// A successful result has `output` only if an OCF agent warns of a coming failure.
ActionResult meaning_of(const ResourceConfig& resource, ResourceAction action, const ProcessResult& result);
// Combines a successful monitor with the result of the I/O check that followed it.
ActionResult after_io_check(ActionResult monitored, const ProcessResult& check);

}  // namespace hapair::agent
