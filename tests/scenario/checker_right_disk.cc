// No resource is started on a disk that does not have its pool's data.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class RightDisk final : public Checker {
 public:
  void on_action(World& world, NodeIndex node, const agent::RunResource& action) override {
    const agent::PoolIndex pool = action.resource.pool;
    if (action.action != agent::ResourceAction::start || !world.opens_by_name(action.resource) ||
        world.physical_disks().is_right(node, pool))
      return;
    world.violation(fmt::format("wrong disk: {} starts a resource of {} on a disk without its data\n{}",
                                world.name(node), world.plan(pool).name.view(), world.describe()));
  }
};

}  // namespace

std::unique_ptr<Checker> right_disk_checker() { return std::make_unique<RightDisk>(); }

}  // namespace hapair::world
