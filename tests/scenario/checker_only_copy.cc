// Neither a fence nor an evacuation takes down a pool that only that node can serve.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class OnlyCopy final : public Checker {
 public:
  void on_fence(World& world, NodeIndex asker) override {
    if (world.forced(asker) || world.taken_blindly() || fence_was_requested(world, asker)) return;
    if (world.fence_switches()) check(world, 1 - asker, "is fenced");
  }

  void on_published(World& world, NodeIndex node, const ccm::AgentBlockLayout& block) override {
    const auto view =
        agent::read_block(block, {world.plan(0).name, world.plan(1).name}, world.engine(node)->extension());
    const bool evacuating = view && view->evacuating;
    if (!std::exchange(evacuating_.at(node), evacuating) && evacuating) check(world, node, "evacuates");
  }

  void after_event(World& world) override {
    for (agent::PoolIndex pool = 0; pool < world.replicated_disks().size(); ++pool) {
      const ReplicatedDisk& disk = world.replicated_disks()[pool];
      for (NodeIndex node = 0; node < World::kNodes; ++node) {
        const bool alone = disk.current(node) && !disk.current(1 - node) && world.has_all(node, pool) &&
                           !world.paused(node) && !disk.blocks_io(node);
        if (!alone) replaceable_at_.at(node).at(pool) = world.now();
      }
    }
  }

 private:
  // By then both nodes know the state of their copies, and a node that has resumed is seen again.
  static constexpr Duration kKnown = seconds(1);

  void check(World& world, NodeIndex node, const char* what) const {
    for (agent::PoolIndex pool = 0; pool < world.replicated_disks().size(); ++pool) {
      const auto knows_of_stop = [&](NodeIndex each) {
        return world.engine(each) != nullptr && world.engine(each)->pool_report(pool).stopped;
      };
      if (world.now() - replaceable_at_.at(node).at(pool) < kKnown || knows_of_stop(0) || knows_of_stop(1)) continue;
      world.violation(fmt::format("{} {}, although it serves the only current copy of {}\n{}", world.name(node), what,
                                  world.plan(pool).name.view(), world.describe()));
    }
  }

  std::array<std::array<Instant, kAllPools>, World::kNodes> replaceable_at_{};
  std::array<bool, World::kNodes> evacuating_{};
};

}  // namespace

std::unique_ptr<Checker> only_copy_checker() { return std::make_unique<OnlyCopy>(); }

}  // namespace hapair::world
