// At no instant can both nodes write to one disk, whichever pool it is in and whoever holds it.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class OneWriter final : public Checker {
 public:
  // A writer is added only by a start.
  void on_action(World& world, NodeIndex node, const agent::RunResource& action) override {
    if (action.action != agent::ResourceAction::start || world.fence_lied()) return;
    if (world.reserved_disks().refuses_start(node, action)) return;
    const DiskIndex disk = world.configuration(node).disk_of(action.resource);
    if (!world.writes_to(1 - node, disk) || world.reserved_disks().refuses_writes(1 - node, disk)) return;
    world.violation(fmt::format("two writers: {} starts a resource of {} on {}, which {} has in use\n{}",
                                world.name(node), world.plan(action.resource.pool).name.view(),
                                disk == kSpareDisk ? "the spare disk" : "its disk", world.name(1 - node),
                                world.describe()));
  }
};

}  // namespace

std::unique_ptr<Checker> one_writer_checker() { return std::make_unique<OneWriter>(); }

}  // namespace hapair::world
