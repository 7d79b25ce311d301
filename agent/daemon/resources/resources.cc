#include "agent/daemon/resources/resources.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>

#include "agent/base/os/process_table.h"
#include "agent/daemon/resources/systemd_unit.h"
#include "agent/types/resource_type.h"
#include "ccm/base/check.h"

namespace hapair::agent {

Resources::Resources(sd_event* loop, ProcessRunner& runner, const std::vector<PoolConfig>& pools, ResourcePlaces places,
                     Done done)
    : loop_(loop), runner_(&runner), pools_(&pools), places_(std::move(places)), done_(std::move(done)) {}

void Resources::run(ResourceId id, ResourceAction action, Duration interval, DiskCare care,
                    const ParameterList& corrections, Duration timeout) {
  HAPAIR_CHECK(id.pool < pools_->size() && id.resource < (*pools_)[id.pool].resources.size(), "a configured resource");
  HAPAIR_CHECK(idle(id), "one action a resource at a time");
  // systemd-tmpfiles usually creates this folder, and agents give misleading errors without it. If mkdir fails, the
  // agent reports the problem.
  ::mkdir(places_.scratch_dir.c_str(), 0755);
  const ResourceConfig& resource = config_of(id);
  const Duration monitor_timeout = std::max(timeout, resource.monitor_timeout);
  running_[id] = {.action = action, .recurring = interval > Duration::zero(), .monitor_timeout = monitor_timeout};
  ResourceConfig corrected = resource;
  corrected.monitor_timeout = monitor_timeout;
  if (action == ResourceAction::stop && timeout > Duration{}) corrected.stop_timeout = timeout;
  for (const auto& correction : corrections) {
    std::erase_if(corrected.parameters, [&correction](const auto& each) { return each.first == correction.first; });
    corrected.parameters.push_back(correction);
  }
  ProcessSpec call = call_of((*pools_)[id.pool], corrected, action, interval, places_, care);
  if (action != ResourceAction::stop) thawed_.erase(id.pool);
  const bool is_first_stop = action == ResourceAction::stop && thawed_.insert(id.pool).second;
  auto thaw = is_first_stop ? thaw_call((*pools_)[id.pool], places_) : std::nullopt;
  if (!thaw) return begin(id, std::move(call));
  enqueue(id, std::move(*thaw), [this, id, call = std::move(call)](const ProcessResult&) { begin(id, call); });
}

void Resources::begin(ResourceId id, ProcessSpec call) {
  if (config_of(id).kind == ResourceKind::systemd && running_.at(id).action == ResourceAction::stop &&
      !places_.own_unit.empty())
    return stop_unit(id);
  enqueue(id, std::move(call), [this, id](const ProcessResult& result) { on_result(id, result); });
}

void Resources::skip(ResourceId id, ResourceAction action, ActionResult result) {
  HAPAIR_CHECK(idle(id), "one action a resource at a time");
  running_[id] = {.action = action, .skipped = std::move(result)};
  enqueue(id, {}, {});
}

void Resources::hurry(ResourceId id, Duration within) {
  const auto it = running_.find(id);
  if (it == running_.end() || it->second.action == ResourceAction::stop) return;
  it->second.hurried = within;
  if (it->second.process) it->second.process->end_within(within);
}

void Resources::abandon(ResourceId id) {
  running_.erase(id);
  std::erase(queue_, id);
}

void Resources::renumber(PoolIndex pool, const std::vector<ResourceConfig>& before) {
  const std::vector<ResourceConfig>& now = (*pools_)[pool].resources;
  for (auto& [id, groups] : std::exchange(left_behind_, {})) {
    if (id.pool != pool) {
      left_behind_[id] = std::move(groups);
    } else if (const auto same = std::ranges::find(now, before[id.resource].name, &ResourceConfig::name);
               same != now.end()) {
      left_behind_[{pool, static_cast<std::size_t>(same - now.begin())}] = std::move(groups);
    }
  }
}

// Starting a program blocks until its exec, so only one is started in each turn of the loop.
void Resources::enqueue(ResourceId id, ProcessSpec spec, Next next) {
  Action& action = running_.at(id);
  spec.what = title_of((*pools_)[id.pool], config_of(id)) + " " + std::string(text_of(action.action));
  spec.patient = true;
  if (action.action == ResourceAction::monitor) spec.timeout = std::max(spec.timeout, action.monitor_timeout);
  action.spec = std::move(spec);
  action.next = std::move(next);
  queue_.push_back(id);
  if (!turn_) turn_ = call_soon(loop_, on_turn, this);
}

int Resources::on_turn(sd_event_source* /*source*/, void* context) {
  auto* self = static_cast<Resources*>(context);
  self->turn_.reset();
  if (self->queue_.empty()) return 0;
  const ResourceId id = self->queue_.front();
  self->queue_.pop_front();
  if (!self->queue_.empty()) self->turn_ = call_soon(self->loop_, on_turn, self);
  self->launch(id);
  return 0;
}

void Resources::launch(ResourceId id) {
  Action& action = running_.at(id);
  if (action.skipped) return finish(id, *action.skipped);
  action.process = runner_->run(std::move(action.spec), [this, id](const ProcessResult& result) {
    const Next next = std::move(running_.at(id).next);
    running_.at(id).process.reset();
    if (result.left_behind != 0) left_behind(id, result.left_behind);
    next(result);
  });
  if (action.hurried) action.process->end_within(*action.hurried);
}

// While systemd is stopping hapaird, an ordinary stop of a pool's unit would wait until hapaird has exited. In that
// case, queue the stop as usual so that it reaches dependent units, then repeat it with the ordering ignored.
void Resources::stop_unit(ResourceId id) {
  const auto systemctl = [this, id](const std::vector<std::string>& words, Next next) {
    enqueue(id, systemctl_call(words, config_of(id).stop_timeout, places_), std::move(next));
  };
  systemctl({"show", "--property=Job", "--", places_.own_unit}, [this, id, systemctl](const ProcessResult& own) {
    const Next stopped = [this, id](const ProcessResult& result) { on_result(id, result); };
    const std::string unit = config_of(id).unit;
    if (property_in(own.out, "Job").empty()) return systemctl({"stop", "--", unit}, stopped);
    systemctl({"stop", "--no-block", "--", unit}, [systemctl, unit, stopped](const ProcessResult&) {
      systemctl({"stop", "--job-mode=ignore-dependencies", "--", unit}, stopped);
    });
  });
}

void Resources::on_result(ResourceId id, const ProcessResult& result) {
  const ResourceConfig& resource = config_of(id);
  const Action& action = running_.at(id);
  ActionResult meaning = meaning_of(resource, action.action, result);
  const bool succeeded = meaning.outcome == ActionOutcome::succeeded;
  if (resource.kind == ResourceKind::systemd) {
    if (action.action == ResourceAction::monitor) check_stop_commands(resource, result, places_, meaning);
    if (action.action != ResourceAction::monitor && succeeded) return poll_unit(id, meaning);
  }
  const bool serves = succeeded && !action.hurried && (action.recurring || action.action == ResourceAction::start);
  if (auto check = serves ? type_of(resource).kernel_check(resource) : std::nullopt) {
    return enqueue(id, std::move(check->first),
                   [this, id, meaning, reason = check->second](const ProcessResult& checked) {
                     finish(id, after_kernel_check(meaning, checked, reason));
                   });
  }
  const std::string directory = succeeded && action.recurring && !action.hurried ? checked_directory(id, result) : "";
  if (directory.empty()) return finish(id, meaning);
  enqueue(id, io_check_call(directory, resource.monitor_timeout, places_),
          [this, id, meaning](const ProcessResult& check) { finish(id, after_io_check(meaning, check)); });
}

void Resources::poll_unit(ResourceId id, const ActionResult& changed) {
  const bool starts = running_.at(id).action == ResourceAction::start;
  const ResourceConfig& resource = config_of(id);
  // If this check times out, the action fails.
  const Duration timeout = starts ? resource.start_timeout : resource.stop_timeout;
  enqueue(id, unit_call(resource, ResourceAction::monitor, timeout, places_),
          [this, id, starts, changed](const ProcessResult& look) {
            ActionResult meaning = (starts ? after_start : after_stop)(config_of(id), changed, look);
            check_stop_commands(config_of(id), look, places_, meaning);
            finish(id, meaning);
          });
}

// Where the resource has mounted a file system; empty if it is not checked.
std::string Resources::checked_directory(ResourceId id, const ProcessResult& monitor) const {
  const ResourceConfig& resource = config_of(id);
  if (!resource.builtin_check || places_.daemon_program.empty()) return {};
  if (resource.unit.ends_with(".mount")) return property_in(monitor.out, "Where");
  return resource.parameter(type_of(resource).traits.mount_parameter);
}

void Resources::finish(ResourceId id, ActionResult result) {
  const ResourceAction action = running_.at(id).action;
  running_.erase(id);
  doubt(id, action, result);
  done_(id, action, std::move(result));
}

void Resources::doubt(ResourceId id, ResourceAction action, ActionResult& result) {
  const auto groups = left_behind_.find(id);
  if (groups == left_behind_.end()) return;
  std::erase_if(groups->second, [](int group) { return !group_exists(group); });
  if (groups->second.empty()) {
    left_behind_.erase(groups);
    return;
  }
  const bool stopped = (action == ResourceAction::stop && result.outcome == ActionOutcome::succeeded) ||
                       result.outcome == ActionOutcome::not_running || result.unusable;
  if (!stopped) return;
  result.unusable = false;
  result.outcome = ActionOutcome::failed;
  result.reason =
      "the agent reports it as stopped, but a process from an earlier action (group " +
      std::to_string(groups->second.front()) +
      ") is blocked in the kernel and may still start it; repair the disk that it waits for, or reset this node";
}

}  // namespace hapair::agent
