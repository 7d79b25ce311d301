// What a reload does to the resources of one pool.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/model/resource_plan.h"

namespace hapair::agent {

// The numbers are indexes into the old list, except those in `added` and `updated`.
struct PoolChange {
  std::vector<std::size_t> removed;    // stopped; their dependents keep running
  std::vector<std::size_t> changed;    // stopped with their old parameters, and started with the new ones
  std::vector<std::size_t> restarted;  // unchanged, but they depend on a changed resource
  std::vector<std::size_t> added;
  std::vector<std::size_t> updated;              // kept, and started again without a stop, to apply their live settings
  std::vector<std::optional<std::size_t>> kept;  // for each index in the new list: the unchanged resource's old index
  bool reordered = false;

  [[nodiscard]] bool drops() const { return !removed.empty() || !changed.empty(); }
  [[nodiscard]] bool starts() const { return !added.empty() || !changed.empty() || !updated.empty(); }
  [[nodiscard]] bool empty() const { return removed.empty() && !starts() && !reordered; }
};

PoolChange plan_change(const std::vector<ResourcePlan>& old_plan, const std::vector<ResourcePlan>& new_plan);

}  // namespace hapair::agent
