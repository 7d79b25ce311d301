// Runs the resources' start, stop and monitor actions, one per resource at a time. An action may consist of several
// programs. The engine decides what runs when.
#pragma once

#include <systemd/sd-event.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/core/model/model.h"
#include "agent/daemon/resources/resource_call.h"

namespace hapair::agent {

class Resources {
 public:
  using Done = std::function<void(ResourceId, ResourceAction, ActionResult)>;

  // `loop`, `runner` and `pools` outlive this. `done` is called from the loop, never from inside run(), and may call
  // run().
  Resources(sd_event* loop, ProcessRunner& runner, const std::vector<PoolConfig>& pools, ResourcePlaces places,
            Done done);

  // Call only while the resource is idle. `interval`: see call_of().
  // `corrections` override an OCF agent's parameters. `timeout` applies to a monitor if it exceeds the configured one,
  // and to a stop unless it is zero.
  void run(ResourceId id, ResourceAction action, Duration interval = Duration::zero(), DiskCare care = DiskCare::none,
           const ParameterList& corrections = {}, Duration timeout = {});
  // Answers the action with this result, and runs nothing.
  void skip(ResourceId id, ResourceAction action, ActionResult result);
  // Limits the resource's current monitor or start to that much more time.
  void hurry(ResourceId id, Duration within);
  [[nodiscard]] bool idle(ResourceId id) const { return !running_.contains(id); }
  [[nodiscard]] std::size_t running() const { return running_.size(); }
  // Kills the resource's action. No result follows, and the resource's state is unknown.
  void abandon(ResourceId id);
  // Notes a process group of an earlier action that will not end. While it exists, the resource is never reported as
  // stopped, because a hung mount can still succeed when the disk recovers.
  void left_behind(ResourceId id, int group) { left_behind_[id].push_back(group); }

  // Call after the pool's resource list has been replaced. None of its resources may have an action in progress.
  void renumber(PoolIndex pool, const std::vector<ResourceConfig>& before);

 private:
  using Next = std::function<void(const ProcessResult&)>;
  struct Action {
    ResourceAction action = ResourceAction::monitor;
    bool recurring = false;
    Duration monitor_timeout{};
    std::optional<Duration> hurried{};
    ProcessSpec spec{};  // the queued program
    Next next{};
    std::optional<ActionResult> skipped{};
    std::unique_ptr<RunningProcess> process{};
  };

  [[nodiscard]] const ResourceConfig& config_of(ResourceId id) const {
    return (*pools_)[id.pool].resources[id.resource];
  }
  void enqueue(ResourceId id, ProcessSpec spec, Next next);
  static int on_turn(sd_event_source* source, void* context);
  void launch(ResourceId id);
  void begin(ResourceId id, ProcessSpec call);
  void stop_unit(ResourceId id);
  void on_result(ResourceId id, const ProcessResult& result);
  void poll_unit(ResourceId id, const ActionResult& changed);
  [[nodiscard]] std::string checked_directory(ResourceId id, const ProcessResult& monitor) const;
  void finish(ResourceId id, ActionResult result);
  void doubt(ResourceId id, ResourceAction action, ActionResult& result);

  sd_event* loop_;
  ProcessRunner* runner_;
  const std::vector<PoolConfig>* pools_;
  ResourcePlaces places_;
  Done done_;
  std::map<ResourceId, Action> running_;
  std::set<PoolIndex> thawed_;  // since the pool's last start or monitor
  std::deque<ResourceId> queue_;
  EventSource turn_;
  std::map<ResourceId, std::vector<int>> left_behind_;
};

}  // namespace hapair::agent
