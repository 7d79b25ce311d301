// A stopped pool is not started, and no reload leaves a resource running that the new configuration cannot stop.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class Operations final : public Checker {
 public:
  void on_action(World& world, NodeIndex node, const agent::RunResource& action) override {
    if (action.action != agent::ResourceAction::start || !world.engine(node)->pool_report(action.resource.pool).stopped)
      return;
    world.violation(fmt::format("{} starts a resource of {}, which an operator has stopped", world.name(node),
                                world.plan(action.resource.pool).name.view()));
  }

  void on_swap(World& world, NodeIndex node, const Configuration& before) override {
    for (agent::PoolIndex pool = 0; pool < kAllPools; ++pool) {
      for (std::size_t slot = 0; slot <= kLunSlot; ++slot) {
        const agent::ResourceId id{pool, slot};
        if (world.real(node, id) == RealState::stopped) continue;
        if (before.definition(id) == world.configuration(node).definition(id)) continue;
        world.violation(fmt::format("{}: a reload drops the definition of {}/{}, which still runs", world.name(node),
                                    world.plan(pool).name.view(), world.plan(pool).resources[slot].name));
      }
    }
  }
};

}  // namespace

std::unique_ptr<Checker> operations_checker() { return std::make_unique<Operations>(); }

}  // namespace hapair::world
