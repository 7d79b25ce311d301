#include "tests/scenario/reserved_disks.h"

#include <algorithm>

namespace hapair::world {

using agent::PoolIndex;

bool ReservedDisks::holds(NodeIndex node, PoolIndex pool) const {
  return reached(node) && recorded_.at(node).at(pool) && holders_.at(pool) == node;
}

bool ReservedDisks::take(NodeIndex node, PoolIndex pool, bool preempt) {
  if (preempt && !reached(node) && !recorded_.at(node).at(pool)) return false;
  recorded_.at(node).at(pool) = true;
  kept_.at(node).at(pool) = false;
  if (!reached(node) || (!preempt && refuses_writes(node, pool))) return false;
  holders_.at(pool) = node;
  return true;
}

void ReservedDisks::stop(NodeIndex node, PoolIndex pool, agent::DiskCare care) {
  if (care != agent::DiskCare::keep_fence || holds(node, pool)) recorded_.at(node).at(pool) = false;
  kept_.at(node).at(pool) = care != agent::DiskCare::none;
  if (care == agent::DiskCare::none && reached(node) && holders_.at(pool) == node) holders_.at(pool).reset();
}

void ReservedDisks::register_key(NodeIndex node) {
  for (PoolIndex pool = 0; pool < kPools; ++pool) {
    if (reached(node) && counters_move_ && refuses_writes(node, pool)) ++counters_.at(pool);
  }
}

bool ReservedDisks::fence(NodeIndex node) {
  for (PoolIndex pool = 0; pool < kPools; ++pool) {
    if (!reached(node) || (recorded_.at(node).at(pool) && !holds(node, pool))) return false;
  }
  if (recorded_.at(node) == reservable_ && std::ranges::count(kept_.at(node), true) == 0) return false;
  for (PoolIndex pool = 0; pool < kPools; ++pool) {
    if (reservable_.at(pool)) holders_.at(pool) = node;
  }
  return true;
}

agent::SignGiven ReservedDisks::give_sign(NodeIndex node) {
  using Result = agent::SignGiven::Result;
  Result result = Result::no_disks;
  for (PoolIndex pool = 0; pool < kPools; ++pool) {
    if (!recorded_.at(node).at(pool)) continue;
    const bool given = holds(node, pool) && counters_move_;
    if (given) ++counters_.at(pool);
    const bool preempted = reached(node) && refuses_writes(node, pool);
    result = std::max(result, preempted ? Result::preempted : given ? Result::given : Result::failed);
  }
  refused_signs_.at(node) = result == Result::preempted ? refused_signs_.at(node) + 1 : 0;
  return {result};
}

agent::SignsRead ReservedDisks::read_signs(NodeIndex node) const {
  if (!reached(node)) return {};
  agent::SignsRead reading{.reach = agent::SignsRead::Reach::all};
  for (PoolIndex pool = 0; pool < kPools; ++pool) {
    if (!recorded_.at(node).at(pool) && refuses_writes(node, pool))
      reading.count = reading.count.value_or(0) + counters_.at(pool);
  }
  return reading;
}

}  // namespace hapair::world
