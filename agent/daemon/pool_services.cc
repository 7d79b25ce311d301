#include "agent/daemon/pool_services.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "agent/config/reservation_config.h"
#include "agent/daemon/resources/systemd_unit.h"
#include "agent/daemon/resources/unit_order.h"

namespace hapair::agent {
namespace {

ResourcePlaces resource_places(const AgentConfig& config, const ConnectionMirror& connections) {
  const char* unit = std::getenv("HAPAIR_UNIT");
  return {.ocf_root = config.places.ocf_root,
          .own_unit = unit == nullptr ? "" : unit,
          .daemon_program = "/proc/self/exe",
          .reserve_program = config.places.reserve_program,
          .reserve_identity = reserve_identity(config.pair),
          .connections_to = std::bind_front(&ConnectionMirror::connections_to, &connections),
          .run_dir = config.pair.run_dir};
}

}  // namespace

PoolServices::PoolServices(sd_event* loop, const Clock& clock, ProcessRunner& runner, AgentConfig& config,
                           Outputs outputs)
    : loop_(loop),
      clock_(clock),
      runner_(runner),
      config_(config),
      outputs_(std::move(outputs)),
      connections_(loop, outputs_.send_connections),
      places_(resource_places(config, connections_)),
      storage_(loop, clock, runner, config, {outputs_.step, outputs_.log_event, outputs_.may_run_on_partner}),
      resources_(loop, runner, config.pools, places_,
                 [this](ResourceId id, ResourceAction action, ActionResult result) {
                   hung_.on_done(id, result);
                   if (action == ResourceAction::start) starts_.end(instance_name(id));
                   storage_.after_action(id, action, result);
                   outputs_.step(ActionDone{id, action, std::move(result)});
                 }),
      hung_(loop, clock, config.pools, [this](ResourceId id) { resources_.hurry(id, Duration::zero()); }) {}

void PoolServices::start() {
  advice_.emplace(runner_, config_.pools, places_, [this] {
    advice_->apply(config_.pools);
    outputs_.timeouts_changed();
    warn_of_parameters();
  });
  watch_network();
  new_disks_.emplace(loop_, clock_, [this] { reserve_new_disks(); });
  if (!places_.own_unit.empty()) order_units();
}

void PoolServices::run(const RunResource& command, Duration interval) {
  auto result = storage_.before_action(command.resource, command.action);
  if (!result && command.action == ResourceAction::start) result = starts_.begin(instance_name(command.resource));
  if (result) return resources_.skip(command.resource, command.action, std::move(*result));
  hung_.on_begun(command);
  resources_.run(command.resource, command.action, interval, command.care,
                 storage_.corrections(command.resource, command.action),
                 command.action == ResourceAction::stop ? hung_.shorter_stop(command.resource) : command.timeout);
}

std::string PoolServices::instance_name(ResourceId id) const {
  const PoolConfig& pool = config_.pools[id.pool];
  return pool.name.text() + "." + pool.resources[id.resource].name;
}

void PoolServices::reconfigure(bool pools_changed) {
  advice_->apply(config_.pools);
  if (!pools_changed) return;
  watch_network();
  warn_of_parameters();
  if (!places_.own_unit.empty()) order_units();
}

void PoolServices::resources_replaced(const std::vector<PoolConfig>& before) {
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    const auto same = std::ranges::find(before, config_.pools[i].name, &PoolConfig::name);
    if (same != before.end()) resources_.renumber(i, same->resources);
  }
  advice_->apply(config_.pools);
  advice_->learn(config_.pools, places_);
  hung_.forget();
  storage_.resources_replaced();
}

// Invalid parameters cause only a warning, because the first release of hapair accepted them.
void PoolServices::warn_of_parameters() {
  constexpr std::size_t kMaxWarnings = 100;
  for (const PoolConfig& pool : config_.pools) {
    for (const ResourceConfig& resource : pool.resources) {
      for (const ParameterProblem& problem : advice_->problems_of(resource)) {
        const std::string text = title_of(pool, resource) + ": " + problem.key + ": " + problem.text;
        if (warned_.size() < kMaxWarnings && warned_.insert(text).second)
          outputs_.log_event(Severity::warning, "resource-parameter", text);
      }
    }
  }
}

void PoolServices::watch_network() {
  connections_.configure(config_.pools);
  network_.emplace(loop_, clock_, runner_, config_, outputs_.step);
}

// Only a running resource is monitored.
void PoolServices::reserve_new_disks() const {
  std::vector<ResourceSuspect> reservations;
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    for (const ResourceConfig& resource : config_.pools[i].resources) {
      if (!resource.storage.empty()) reservations.push_back({i, resource.name});
    }
  }
  std::ranges::for_each(reservations, outputs_.step);
}

void PoolServices::order_units() {
  const auto warn = [this](const std::string& why) {
    outputs_.log_event(Severity::warning, "units-not-ordered",
                       "systemd may stop the pools' units before hapaird at a shutdown: " + why);
  };
  const auto changed = write_unit_order(config_.pools);
  if (!changed) return warn(changed.error());
  if (!*changed) return;
  ProcessSpec reload = systemctl_call({"daemon-reload"}, std::chrono::seconds(90), places_);
  reload.what = "systemctl daemon-reload";
  reloading_units_ = runner_.run(std::move(reload), [warn](const ProcessResult& result) {
    if (!result.succeeded()) warn(objection_of(result, "systemctl daemon-reload"));
  });
}

}  // namespace hapair::agent
