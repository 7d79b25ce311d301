// A split of two healthy nodes leaves a survivor, and it is one that clients can reach.
#include <fmt/core.h>

#include <array>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

// By then each node has read what the other publishes.
constexpr Duration kInformed = seconds(1);

class Survivor final : public Checker {
 public:
  void on_fence(World& world, NodeIndex asker) override {
    sent_.at(asker) = !world.forced(asker) && !world.taken_blindly();
    sent_at_.at(asker) = world.now();
    if (sent_.at(asker) && world.reserved_disks().knows_preemption(asker) && world.sound(1 - asker) &&
        !fence_was_requested(world, asker))
      world.violation(fmt::format("{} fences the healthy node that has taken its disks", world.name(asker)));
    if (!clean_split_ || !sent_.at(asker)) return;
    const NodeIndex partner = 1 - asker;
    const bool only_partner = world.now() - carrier_at_.at(asker) >= kInformed &&
                              no_carrier_at_.at(partner) < in_touch_at_ - kInformed && world.sound(partner);
    // A node that has been fenced in this split serves nothing after its boot.
    if (only_partner && !switched_off_.at(partner) && !fence_was_requested(world, asker))
      world.violation(fmt::format("{} fences the only node that clients can reach", world.name(asker)));
  }

  void on_switched_off(World& world, NodeIndex victim) override {
    switched_off_.at(victim) = switched_off_by_partner_.at(victim) = sent_.at(1 - victim);
    if (world.options().bmc && switched_off_by_partner_[0] && switched_off_by_partner_[1] && !world.powered(1 - victim))
      world.violation("the nodes have switched each other off");
  }

  void after_event(World& world) override {
    for (NodeIndex n = 0; n < World::kNodes; ++n) {
      (world.carrier(n) ? carrier_at_ : no_carrier_at_).at(n) = world.now();
      if (world.engine(n) != nullptr) switched_off_by_partner_.at(n) = false;
      if (!world.sound(n) && !switched_off_.at(n)) clean_split_ = false;
    }
    if (!world.in_touch()) {
      out_of_touch_at_ = world.now();
      return;
    }
    in_touch_at_ = world.now();
    clean_split_ = world.now() - out_of_touch_at_ >= kInformed;
    if (!clean_split_) return;
    switched_off_ = {};
    for (NodeIndex n = 0; n < World::kNodes; ++n)
      sent_.at(n) &= world.now() - sent_at_.at(n) <= world.options().room.power_drop + kInformed;
  }

 private:
  Instant in_touch_at_;
  Instant out_of_touch_at_;
  bool clean_split_ = false;  // it began between healthy nodes, and they still are
  std::array<bool, 2> sent_{};
  std::array<Instant, 2> sent_at_{};
  std::array<bool, 2> switched_off_{};
  std::array<bool, 2> switched_off_by_partner_{};  // and its hapaird has not run since
  std::array<Instant, 2> carrier_at_{};
  std::array<Instant, 2> no_carrier_at_{};
};

}  // namespace

std::unique_ptr<Checker> survivor_checker() { return std::make_unique<Survivor>(); }

}  // namespace hapair::world
