#include "agent/core/model/pool_change.h"

#include <map>
#include <string_view>

namespace hapair::agent {
namespace {

std::vector<bool> dependents_of(const std::vector<ResourcePlan>& plan, std::vector<std::size_t> open) {
  std::vector<std::vector<std::size_t>> direct(plan.size());
  for (std::size_t i = 0; i < plan.size(); ++i) {
    for (const std::size_t before : plan[i].after) direct[before].push_back(i);
  }
  std::vector<bool> found(plan.size());
  while (!open.empty()) {
    const std::size_t resource = open.back();
    open.pop_back();
    for (const std::size_t dependent : direct[resource]) {
      if (!found[dependent]) open.push_back(dependent);
      found[dependent] = true;
    }
  }
  return found;
}

}  // namespace

PoolChange plan_change(const std::vector<ResourcePlan>& old_plan, const std::vector<ResourcePlan>& new_plan) {
  std::map<std::string_view, std::size_t> unmatched;
  for (std::size_t i = 0; i < old_plan.size(); ++i) unmatched[old_plan[i].name] = i;
  PoolChange change;
  change.kept.resize(new_plan.size());
  for (std::size_t i = 0; i < new_plan.size(); ++i) {
    const auto match = unmatched.extract(new_plan[i].name);
    if (!match) {
      change.added.push_back(i);
    } else if (old_plan[match.mapped()].definition != new_plan[i].definition) {
      change.changed.push_back(match.mapped());
    } else {
      change.kept[i] = match.mapped();
      if (old_plan[match.mapped()].live_settings != new_plan[i].live_settings) change.updated.push_back(i);
    }
    change.reordered |= match && (match.mapped() != i || old_plan[i].after != new_plan[i].after);
  }
  for (const auto& [name, place] : unmatched) change.removed.push_back(place);
  const std::vector<bool> dependent = dependents_of(old_plan, change.changed);
  for (const std::optional<std::size_t>& place : change.kept) {
    if (place && dependent[*place]) change.restarted.push_back(*place);
  }
  return change;
}

}  // namespace hapair::agent
