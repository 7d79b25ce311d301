// A server that an operator has switched off stays off.
#include <fmt/core.h>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class StaysOff final : public Checker {
 public:
  void on_fence(World& world, NodeIndex asker) override { fenced_at_.at(1 - asker) = world.now(); }
  void on_switched_on(World& world, NodeIndex node) override {
    const std::optional<Instant> off_at = world.switched_off_by_hand_at(node);
    // The action "reboot" asks for a power-on of a server that is found off.
    if (!off_at || !world.options().room.cycles || fenced_at_.at(node) > *off_at - kOwnPowerCycle) return;
    world.violation(fmt::format("{} is switched on, although an operator has switched it off", world.name(node)));
  }

 private:
  // For this long, the partner cannot tell the operator's power-off from its own.
  static constexpr Duration kOwnPowerCycle = seconds(60);

  std::array<std::optional<Instant>, World::kNodes> fenced_at_{};
};

}  // namespace

std::unique_ptr<Checker> stays_off_checker() { return std::make_unique<StaysOff>(); }

}  // namespace hapair::world
