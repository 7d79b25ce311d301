// What hapaird runs for its pools: resource actions, storage checks, the agents' metadata, the client network watch,
// and systemd's ordering.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "agent/base/os/process.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/daemon/connection_mirror.h"
#include "agent/daemon/log_event.h"
#include "agent/daemon/pool_storage.h"
#include "agent/daemon/resources/agent_advice.h"
#include "agent/daemon/resources/hung_services.h"
#include "agent/daemon/resources/interrupted_starts.h"
#include "agent/daemon/resources/resources.h"
#include "agent/health/reachability/network_watch.h"
#include "agent/types/reservation/new_disk_watch.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PoolServices {
 public:
  // None of these is called from inside the constructor.
  struct Outputs {
    std::function<void(const Event&)> step;
    std::function<void()> timeouts_changed;  // the agents' metadata may have raised timeouts in the configuration
    LogEvent log_event;
    ConnectionMirror::Send send_connections;
    ConflictGuard::MayRunOnPartner may_run_on_partner;
  };

  // The references outlive this.
  PoolServices(sd_event* loop, const Clock& clock, ProcessRunner& runner, AgentConfig& config, Outputs outputs);

  void start();
  // Call after the configuration's pools have been replaced.
  void reconfigure(bool pools_changed);
  // Call after the pools' resource lists have been replaced. `before` has the previous lists.
  void resources_replaced(const std::vector<PoolConfig>& before);
  // `interval`: see call_of().
  void run(const RunResource& command, Duration interval);
  Resources& resources() { return resources_; }
  PoolStorage& storage() { return storage_; }
  [[nodiscard]] const PoolStorage& storage() const { return storage_; }
  ConnectionMirror& connections() { return connections_; }
  [[nodiscard]] const ConnectionMirror& connections() const { return connections_; }

 private:
  void watch_network();
  void reserve_new_disks() const;
  void order_units();
  void warn_of_parameters();
  [[nodiscard]] std::string instance_name(ResourceId id) const;

  sd_event* loop_;
  const Clock& clock_;
  ProcessRunner& runner_;
  AgentConfig& config_;
  Outputs outputs_;
  ConnectionMirror connections_;
  ResourcePlaces places_;
  PoolStorage storage_;
  Resources resources_;
  HungServices hung_;
  InterruptedStarts starts_{config_.pair.run_dir};
  std::optional<AgentAdvice> advice_;
  std::set<std::string> warned_;
  std::optional<NetworkWatch> network_;
  std::optional<NewDiskWatch> new_disks_;
  std::unique_ptr<RunningProcess> reloading_units_;
};

}  // namespace hapair::agent
