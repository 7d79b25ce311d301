// A node never writes from an old mount after another owner has written.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class OldMounts final : public Checker {
 public:
  void after_event(World& world) override {
    if (world.fence_lied()) return;
    for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
      for (NodeIndex node = 0; node < World::kNodes; ++node) {
        bool& overtaken = overtaken_.at(node).at(pool);
        overtaken =
            mounted(world, node, pool) && (overtaken || (writes(world, 1 - node, pool) && !writes(world, node, pool)));
        if (!overtaken || !writes(world, node, pool)) continue;
        overtaken = false;
        world.violation(fmt::format("{} writes to {} from an old mount, after its partner has written\n{}",
                                    world.name(node), world.plan(pool).name.view(), world.describe()));
      }
    }
  }

 private:
  static bool mounted(const World& world, NodeIndex node, agent::PoolIndex pool) {
    constexpr std::size_t kFileSystem = 1;
    return world.real(node, {pool, kFileSystem}) != RealState::stopped;
  }
  static bool writes(World& world, NodeIndex node, agent::PoolIndex pool) {
    return mounted(world, node, pool) && !world.paused(node) && !world.reserved_disks().refuses_writes(node, pool) &&
           !world.suspended(node, pool);
  }

  std::array<std::array<bool, kAllPools>, World::kNodes> overtaken_{};
};

}  // namespace

std::unique_ptr<Checker> old_mount_checker() { return std::make_unique<OldMounts>(); }

}  // namespace hapair::world
