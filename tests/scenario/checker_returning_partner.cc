// A node that has taken over from a partner without power does not switch it off again while it boots.
#include <fmt/core.h>

#include <array>
#include <memory>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class ReturningPartner final : public Checker {
 public:
  void on_fence(World& world, NodeIndex asker) override {
    if (!took_over_.at(asker) || !world.fence_switches() || world.forced(asker) || world.taken_blindly()) return;
    world.violation(
        fmt::format("{} fences its partner again, which has not been back\n{}", world.name(asker), world.describe()));
  }

  void after_event(World& world) override {
    // With a disk fence or leases, a takeover does not show that the partner is off.
    const WorldOptions& options = world.options();
    if (options.policy.lease_arbiter != agent::LeaseArbiter::none || options.pacemaker) return;
    for (NodeIndex node = 0; node < World::kNodes; ++node) {
      const bool switch_proved = options.room.wiring != Wiring::bmc_then_disks || world.room().reads_off(node);
      if (world.history().saw_partner_end(node) && switch_proved && world.room().reaches_devices(node) &&
          options.replicated_pools == 0 && options.reserves(0) == options.reserves(1))
        took_over_.at(node) = true;
      if (!world.powered(node) || world.engine(1 - node) != nullptr || world.record_reset(node))
        took_over_.at(node) = false;
    }
  }

 private:
  std::array<bool, World::kNodes> took_over_{};
};

}  // namespace

std::unique_ptr<Checker> returning_partner_checker() { return std::make_unique<ReturningPartner>(); }

}  // namespace hapair::world
