#include "agent/daemon/reload_plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/core/model/pool_change.h"
#include "agent/daemon/engine_config.h"

namespace hapair::agent {
namespace {

void add_resource_steps(const PoolPlan& active, const PoolPlan& next, std::vector<std::string>& steps) {
  const PoolChange change = plan_change(active.resources, next.resources);
  const auto add = [&](const char* verb, const std::vector<std::size_t>& places, const PoolPlan& pool) {
    for (const std::size_t place : places)
      steps.push_back(fmt::format("{} {}/{}", verb, pool.name.view(), pool.resources[place].name));
  };
  add("stop and remove", change.removed, active);
  add("change and restart", change.changed, active);
  add("restart the dependent", change.restarted, active);
  add("add and start", change.added, next);
  add("change, without a restart,", change.updated, next);
  if (change.reordered && change.removed.empty() && change.added.empty())
    steps.push_back(fmt::format("change the start order in {}", active.name.view()));
  if (active.home != next.home)
    steps.push_back(fmt::format("make {} the home of {}", next.home.view(), active.name.view()));
}

}  // namespace

std::vector<std::string> reload_steps(const AgentConfig& active, const AgentConfig& next) {
  const std::vector<PoolPlan> before = engine_config(active).pools;
  const std::vector<PoolPlan> after = engine_config(next).pools;
  std::vector<std::string> steps;
  for (const PoolPlan& pool : before) {
    if (const auto same = std::ranges::find(after, pool.name, &PoolPlan::name); same != after.end()) {
      add_resource_steps(pool, *same, steps);
    } else {
      steps.push_back(fmt::format("stop and remove pool {}", pool.name.view()));
    }
  }
  for (const PoolPlan& pool : after) {
    if (std::ranges::count(before, pool.name, &PoolPlan::name) == 0)
      steps.push_back(fmt::format("add pool {}, which starts once both nodes have it", pool.name.view()));
  }
  if (steps.empty() && needs_new_engine(active, next)) steps.emplace_back("change the order of the pools");
  if (needs_new_engine(active, next))
    steps.emplace_back("restart hapaird in place, while the other pools keep running");
  return steps;
}

bool needs_new_engine(const AgentConfig& active, const AgentConfig& next) {
  return !std::ranges::equal(active.pools, next.pools, [](const PoolConfig& one, const PoolConfig& other) {
    return one.name == other.name && one.home == other.home;
  });
}

}  // namespace hapair::agent
