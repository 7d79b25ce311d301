// The simulated fence devices: a cancellable wait, the power-off, and power queries.
#include <utility>

#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

using agent::FenceResult;

constexpr Duration kFenceTime = milliseconds(200);
constexpr Duration kQueryTime = milliseconds(10);  // each way

}  // namespace

void World::fence(NodeIndex asker) {
  if (!options_.policy.fences) {  // as the fencer answers
    agent::FenceReport report;
    report.result = agent::FenceResult::failed;
    report.reason = "no fencing device is configured";
    schedule(Duration{}, Scope::agent, asker, [this, asker, report] { step(asker, agent::FenceDone{report}); });
    return;
  }
  const std::uint64_t round = ++nodes_[asker].fence_rounds;
  const Duration wait = options_.fence_delays[asker] + (options_.bmc ? vary(2 * kQueryTime) : Duration{});
  if (wait == Duration{}) return send_fence(asker);
  nodes_[asker].agent->fence_waits = true;
  schedule(wait, Scope::agent, asker, [this, asker, round] {
    drain(asker);
    if (nodes_[asker].fence_rounds == round && std::exchange(nodes_[asker].agent->fence_waits, false))
      send_fence(asker);
  });
}

void World::send_fence(NodeIndex asker) {
  for (const auto& checker : checkers_) checker->on_fence(*this, asker);
  Node& node = nodes_[asker];
  const FenceBehaviour behaviour = node.fence.front();
  if (node.fence.size() > 1) node.fence.pop_front();
  const std::uint64_t life = node.agent_life;
  const std::uint64_t round = node.fence_rounds;
  if (behaviour == FenceBehaviour::poison) return poison(asker);
  const Duration time = vary(kFenceTime);
  if (options_.bmc && behaviour == FenceBehaviour::confirmed) {
    schedule(time, Scope::world, asker, [this, asker] { power_off(1 - asker); });
  }
  schedule(time, Scope::node, asker, [this, asker, life, round, behaviour, time] {
    if (nodes_[asker].agent_life != life || nodes_[asker].fence_rounds != round) return;
    agent::FenceReport report;
    report.device = "ipmi";
    report.took = time;
    switch (behaviour) {
      case FenceBehaviour::confirmed:
        if (!options_.bmc) power_off(1 - asker);
        report.result = FenceResult::confirmed;
        break;
      case FenceBehaviour::disks:
        report.device = "scsi";
        report.by_disks = true;
        [[fallthrough]];
      case FenceBehaviour::confirmed_but_lies:
        fence_lied_ = true;
        report.result = FenceResult::confirmed;
        break;
      case FenceBehaviour::failed:
        report.result = FenceResult::failed;
        report.reason = "the device refused";
        break;
      case FenceBehaviour::unknown:
        report.reason = "no answer from the device";
        break;
      case FenceBehaviour::poison:
        break;
      case FenceBehaviour::unknown_but_done:
        power_off(1 - asker);
        report.reason = "no answer from the device";
        break;
    }
    answer_fence(asker, report);
  });
}

void World::answer_fence(NodeIndex asker, const agent::FenceReport& report) {
  schedule(Duration{}, Scope::agent, asker, [this, asker, report, round = nodes_[asker].fence_rounds] {
    drain(asker);
    if (nodes_[asker].agent && nodes_[asker].fence_rounds == round) step(asker, agent::FenceDone{report});
  });
}

void World::cancel_fence(NodeIndex asker, const agent::CancelFence& cancel) {
  Agent& own = *nodes_[asker].agent;
  if (std::exchange(own.fence_waits, false)) {
    answer_fence(asker, {.result = FenceResult::failed, .device = "ipmi", .reason = ""});
  } else if (cancel.withdraw_poison && std::exchange(own.poison_asked, 0) != 0) {
    answer_fence(asker, {.result = FenceResult::unknown, .device = "poison", .reason = "the order was withdrawn"});
  }
}

// The device samples the power in the middle of the query.
void World::query_power(NodeIndex asker) {
  for (const auto& checker : checkers_) checker->on_power_query(*this, asker);
  const Duration way = vary(kQueryTime);
  schedule(way, Scope::agent, asker, [this, asker, way] {
    const bool answers = nodes_[asker].fence.front() == FenceBehaviour::confirmed;
    const bool off = answers && !nodes_[1 - asker].powered;
    schedule(way, Scope::agent, asker, [this, asker, way, answers, off] {
      drain(asker);
      if (std::exchange(nodes_[asker].agent->query_failed, !answers) && answers && !off) {
        step(asker, agent::FenceDeviceBack{});
      }
      step(asker, agent::PowerQueried{.off = off, .device = "ipmi", .took = 2 * way});
    });
  });
}

}  // namespace hapair::world
