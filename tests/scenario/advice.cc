#include "tests/scenario/advice.h"

#include <fmt/core.h>
#include <algorithm>

#include <optional>

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

constexpr Duration kPatience = seconds(300);
constexpr Duration kBetweenCommands = seconds(20);

struct Advice {
  NodeIndex node = 0;
  agent::OperatorCommand command;
};

// Advice that depends on a partner being down is followed only if it is.
std::optional<Advice> advice_of(World& world, NodeIndex node) {
  if (world.engine(node) == nullptr) return std::nullopt;
  const std::string text = world.engine(node)->node_reason().to_do;
  const bool partner_off = !world.powered(1 - node);
  Advice advice{node, {.by = "root"}};
  agent::OperatorCommand& command = advice.command;
  if (text.contains("hapair confirm-down") && partner_off) {
    command.kind = Kind::confirm_down;
    command.partner = world.name(1 - node);
    command.force = text.contains("confirm-down --force") &&
                    std::ranges::all_of(world.replicated_disks(),
                                        [node](const ReplicatedDisk& disk) { return disk.complete(node); });
  } else if (text.contains("hapair reset-state")) {
    command.kind = Kind::reset_record;
  } else if (text.contains("hapair maintenance off")) {
    command.kind = Kind::allow;
    command.what = agent::Inhibited::maintenance;
  } else if (text.contains("hapair takeover") && (partner_off || !text.contains(" down"))) {
    command.force = text.contains("--force");
    if (text.contains("run on " + world.name(1 - node) + ": hapair takeover")) advice.node = 1 - node;
    for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
      if (text.contains("takeover " + world.plan(pool).name.text())) command.pools = {pool};
    }
  } else {
    return std::nullopt;
  }
  return advice;
}

void stop_named_stray(World& world, NodeIndex node) {
  if (world.engine(node) == nullptr) return;
  const std::string why = world.engine(node)->node_reason().why;
  for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
    const agent::PoolPlan& plan = world.plan(pool);
    for (std::size_t i = 0; i < plan.resources.size(); ++i) {
      if (why.starts_with(fmt::format("{}/{} is running here", plan.name.view(), plan.resources[i].name)))
        world.set_stray(node, {pool, i}, false);
    }
  }
}

}  // namespace

void demand_service_by_advice(World& world, const std::function<void(const std::string&)>& say) {
  std::string neglected;
  const auto served = [&] {
    for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
      if (world.has_all(0, pool) || world.has_all(1, pool) || !world.operator_could_serve(pool)) continue;
      neglected = world.plan(pool).name.text();
      return !world.violations().empty();
    }
    return true;
  };
  NodeIndex first = 0;  // alternates, because one node's advice may concern a pool that nothing can help
  for (const Instant end = world.now() + kPatience; world.now() < end; first = 1 - first) {
    if (world.advance_until(served, kBetweenCommands)) return;
    for (const NodeIndex node : {first, 1 - first}) {
      stop_named_stray(world, node);
      const std::optional<Advice> advice = advice_of(world, node);
      if (!advice) continue;
      say(fmt::format("as {} advises: {}", world.name(node), world.engine(node)->node_reason().to_do));
      world.command(advice->node, advice->command);
      break;
    }
  }
  world.violation(fmt::format("{} stays unserved, and no advice has helped\n{}", neglected, world.describe()));
}

}  // namespace hapair::world
