// Shortens the wait for another provider's agent whose service hangs. Its second, longer monitor is meant for a slow
// disk or CPU, so it ends early if the kernel shows neither. The stops that follow are likely to hang too.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <map>
#include <set>
#include <string>

#include "agent/base/os/event_source.h"
#include "agent/daemon/resources/node_activity.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

class HungServices {
 public:
  // `end_monitor` ends the resource's running monitor as timed out.
  HungServices(sd_event* loop, const Clock& clock, const PoolList& pools, std::function<void(ResourceId)> end_monitor)
      : loop_(loop), clock_(clock), pools_(pools), end_monitor_(std::move(end_monitor)) {}

  void on_begun(const RunResource& action);
  void on_done(ResourceId id, const ActionResult& result);
  // Zero unless the resource, or one that it needs, has hung, and its stop has the default timeout.
  [[nodiscard]] Duration shorter_stop(ResourceId id) const;
  void forget() { hung_.clear(); }

 private:
  struct Watch {
    HungServices* owner = nullptr;
    ResourceId id;
    Instant begun;
    NodeActivity activity;
    EventSource timer;
  };

  void look_again(Watch& watch);
  [[nodiscard]] const ResourceConfig& config_of(ResourceId id) const { return pools_[id.pool].resources[id.resource]; }

  sd_event* loop_;
  const Clock& clock_;
  const PoolList& pools_;
  std::function<void(ResourceId)> end_monitor_;
  std::map<ResourceId, Watch> watches_;
  std::set<ResourceId> hung_;
};

}  // namespace hapair::agent
