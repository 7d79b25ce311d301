// At no instant can both nodes write to one disk, whichever pool it is in and whoever holds it.
#include <fmt/core.h>
#include <array>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class OneWriter final : public Checker {
 public:
  // A writer is added by a start, or when a replicated pool resumes.
  void on_action(World& world, NodeIndex node, const agent::RunResource& action) override {
    if (action.action != agent::ResourceAction::start || world.fence_lied()) return;
    if (world.reserved_disks().refuses_start(node, action)) return;
    // Behind a gate, DRBD decides who becomes primary. The other checker judges that moment.
    if (action.resource.resource == 0 && world.silenced(1 - node, action.resource.pool)) return;
    const DiskIndex disk = world.configuration(node).disk_of(action.resource);
    check_other_names(world, node, action, disk);
    if (!world.writes_to(1 - node, disk) || world.reserved_disks().refuses_writes(1 - node, disk)) return;
    if (world.suspended(1 - node, disk)) {
      overtaken_.at(1 - node).at(disk) = true;
      return;
    }
    world.violation(fmt::format("two writers: {} starts a resource of {} on {}, which {} has in use\n{}",
                                world.name(node), world.plan(action.resource.pool).name.view(),
                                disk == kSpareDisk ? "the spare disk" : "its disk", world.name(1 - node),
                                world.describe()));
  }

  // A copy whose I/O is frozen and whose address is down may stay mounted. It must never resume after a takeover.
  void after_event(World& world) override {
    for (NodeIndex node = 0; node < World::kNodes; ++node) {
      for (DiskIndex disk = 0; disk < kAllPools; ++disk) {
        bool& overtaken = overtaken_.at(node).at(disk);
        overtaken = overtaken && world.writes_to(node, disk);
        if (!overtaken || world.suspended(node, disk)) continue;
        overtaken = false;
        world.violation(fmt::format("two writers: {} resumes {}, which {} has started meanwhile\n{}", world.name(node),
                                    world.plan(disk).name.view(), world.name(1 - node), world.describe()));
      }
    }
  }

 private:
  // The partner may have the same physical disk in use under another pool's name.
  static void check_other_names(World& world, NodeIndex node, const agent::RunResource& start, DiskIndex name) {
    const PhysicalDisks& disks = world.physical_disks();
    const PhysicalDisk disk = world.opens_by_name(start.resource) ? disks.named(node, name) : disks.opened(node, name);
    for (DiskIndex theirs = 0; theirs < kAllPools; ++theirs) {
      if (theirs == name || !world.writes_to(1 - node, theirs) || disks.opened(1 - node, theirs) != disk) continue;
      world.violation(fmt::format("two writers: {} starts a resource of {} on the disk that {} uses for {}\n{}",
                                  world.name(node), world.plan(start.resource.pool).name.view(), world.name(1 - node),
                                  world.plan(theirs).name.view(), world.describe()));
    }
  }

  std::array<std::array<bool, kAllPools>, World::kNodes> overtaken_{};
};

}  // namespace

std::unique_ptr<Checker> one_writer_checker() { return std::make_unique<OneWriter>(); }

}  // namespace hapair::world
