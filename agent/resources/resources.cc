#include "agent/resources/resources.h"

#include <sys/stat.h>

#include <utility>

#include "agent/os/process_table.h"
#include "ccm/base/check.h"

namespace hapair::agent {

Resources::Resources(ProcessRunner& runner, const std::vector<PoolConfig>& pools, ResourcePlaces places, Done done)
    : runner_(&runner), pools_(&pools), places_(std::move(places)), done_(std::move(done)) {}

void Resources::run(ResourceId id, ResourceAction action, Duration interval) {
  HAPAIR_CHECK(id.pool < pools_->size() && id.resource < (*pools_)[id.pool].resources.size(), "a configured resource");
  HAPAIR_CHECK(idle(id), "one action a resource at a time");
  // systemd-tmpfiles makes it where there is one; an agent that finds it missing says something else. Its absence shows
  // in the agent's own answer.
  ::mkdir(places_.scratch_dir.c_str(), 0755);
  const PoolConfig& pool = (*pools_)[id.pool];
  running_[id] = runner_->run(call_of(pool, pool.resources[id.resource], action, interval, places_),
                              [this, id, action](const ProcessResult& result) { finished(id, action, result); });
}

void Resources::finished(ResourceId id, ResourceAction action, const ProcessResult& result) {
  const auto it = running_.find(id);
  HAPAIR_CHECK(it != running_.end(), "an abandoned action has no result");
  running_.erase(it);
  if (result.left_behind != 0) left_behind(id, result.left_behind);
  const ResourceConfig& resource = (*pools_)[id.pool].resources[id.resource];
  ActionResult meaning = meaning_of(resource, action, result);
  const bool stopped = action == ResourceAction::stop && meaning.outcome == ActionOutcome::succeeded;
  if (stopped && resource.kind == ResourceKind::systemd) return look_at_stopped_unit(id, meaning);
  doubt(id, action, meaning);
  done_(id, action, meaning);
}

// systemctl stop succeeds as well where systemd has given up on processes that do not end, and where something starts
// the unit again at once.
void Resources::look_at_stopped_unit(ResourceId id, const ActionResult& stopped) {
  const PoolConfig& pool = (*pools_)[id.pool];
  const ResourceConfig& resource = pool.resources[id.resource];
  ProcessSpec look = call_of(pool, resource, ResourceAction::monitor, Duration::zero(), places_);
  look.timeout = resource.stop_timeout;  // a look that is given up makes a failure of the stop
  running_[id] = runner_->run(std::move(look), [this, id, stopped](const ProcessResult& result) {
    running_.erase(id);
    ActionResult meaning = after_stop((*pools_)[id.pool].resources[id.resource], stopped, result);
    doubt(id, ResourceAction::stop, meaning);
    done_(id, ResourceAction::stop, meaning);
  });
}

void Resources::doubt(ResourceId id, ResourceAction action, ActionResult& result) {
  const auto groups = left_behind_.find(id);
  if (groups == left_behind_.end()) return;
  std::erase_if(groups->second, [](int group) { return !group_lives(group); });
  if (groups->second.empty()) {
    left_behind_.erase(groups);
    return;
  }
  const bool stopped = (action == ResourceAction::stop && result.outcome == ActionOutcome::succeeded) ||
                       result.outcome == ActionOutcome::not_running;
  if (!stopped) return;
  result.outcome = ActionOutcome::failed;
  result.reason =
      "the agent reports it as stopped, but a process from an earlier action (group " +
      std::to_string(groups->second.front()) +
      ") is blocked in the kernel and may still start it; repair the disk that it waits for, or reset this node";
}

}  // namespace hapair::agent
