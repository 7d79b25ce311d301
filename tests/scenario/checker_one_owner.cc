// At no instant do both nodes have a pool's resources started.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class OneOwner final : public Checker {
 public:
  void after_event(World& world) override {
    // A fence device that says "confirmed" and is wrong takes away what the promise rests on.
    if (world.fence_lied()) return;
    for (agent::PoolIndex pool = 0; pool < kAllPools; ++pool) {
      const auto writes = [&](NodeIndex n) {
        return world.has_any(n, pool) && !world.reserved_disks().refuses_writes(n, pool) && !world.suspended(n, pool) &&
               !world.awaits_promotion(n, pool);
      };
      if (writes(0) && writes(1)) {
        world.violation(fmt::format("two owners: resources of {} are there on both nodes\n{}",
                                    world.plan(pool).name.view(), world.describe()));
      }
    }
  }
};

}  // namespace

std::unique_ptr<Checker> one_owner_checker() { return std::make_unique<OneOwner>(); }

}  // namespace hapair::world
