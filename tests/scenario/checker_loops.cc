// While a fault persists and nobody intervenes, fences, resets and moves come to an end.
#include <fmt/core.h>

#include <array>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class Loops final : public Checker {
 public:
  explicit Loops(std::weak_ptr<LoopBounds> bounds) : bounds_(std::move(bounds)) {}

  void after_event(World& world) override {
    const std::shared_ptr<LoopBounds> bounds = bounds_.lock();
    if (!bounds) return;
    for (NodeIndex n = 0; n < World::kNodes; ++n) {
      // One fence may reset a node and then switch it off, so only boots that reach hapaird after the round count.
      const bool booted = world.engine(n) != nullptr && boots_.at(n) != 0 && world.boots(n) != boots_.at(n) &&
                          !power_off_follows(world, n);
      if (world.engine(n) != nullptr) boots_.at(n) = world.boots(n);
      if (booted && ++restarts_.at(n) == bounds->restarts + 1)
        world.violation(fmt::format("{} was fenced or reset more than {} times", world.name(n), bounds->restarts));
      for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
        if (!world.has_all(n, pool) || std::exchange(server_.at(pool), n).value_or(n) == n) continue;
        if (++moves_.at(pool) == bounds->moves + 1)
          world.violation(fmt::format("{} has moved more than {} times", world.plan(pool).name.view(), bounds->moves));
      }
    }
  }

 private:
  static bool power_off_follows(World& world, NodeIndex node) {
    const RoomOptions& room = world.options().room;
    return room.wiring == Wiring::poison_then_bmc && room.power_drop > Duration{} &&
           world.engine(1 - node) != nullptr && world.engine(1 - node)->under_way().contains("fenc");
  }

  std::weak_ptr<LoopBounds> bounds_;
  std::array<std::uint64_t, 2> boots_{};
  std::array<int, 2> restarts_{};
  std::array<std::optional<NodeIndex>, kAllPools> server_{};
  std::array<int, kAllPools> moves_{};
};

}  // namespace

std::unique_ptr<Checker> loop_checker(std::weak_ptr<LoopBounds> bounds) {
  return std::make_unique<Loops>(std::move(bounds));
}

}  // namespace hapair::world
